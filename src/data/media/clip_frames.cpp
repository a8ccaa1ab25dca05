#include "data/media/clip_frames.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numbers>
#include <opencv2/imgproc.hpp>
#include <utility>

#include "media/image/image_io.h"
#include "media/native_frames.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

void check_size(const Clip& clip, const auto& frame) {
  if (frame.width == clip.width && frame.height == clip.height) return;
  throw Error(ExitCode::unreadable_input,
              fmt::format("{}: a frame of {}x{} in a clip of {}x{}", clip.path.string(),
                          frame.width, frame.height, clip.width, clip.height));
}

// A view's centre, at least `half` from both ends of a side.
double stay_inside(double centre, double half, int side) {
  return std::clamp(centre, half, std::max(half, side - half));
}

// CV_32FC3, neither rounded nor clamped.
cv::Mat antialiased_bicubic(const cv::Mat& frame, int scale) {
  const cv::Mat values = degrade::to_float(frame);
  const cv::Size size = values.size() / scale;
  const at::Tensor picture =
      at::from_blob(values.data, {values.rows, values.cols, 3}, at::kFloat).permute({2, 0, 1});
  const at::Tensor low =
      at::_upsample_bicubic2d_aa(picture.unsqueeze(0).contiguous(), {size.height, size.width},
                                 /*align_corners=*/false)[0]
          .permute({1, 2, 0})
          .contiguous();
  return cv::Mat(size, CV_32FC3, low.data_ptr()).clone();
}

degrade::Frames read_either(OpenVideos& videos, const Clip& clip, std::int64_t first,
                            std::int64_t count, const cv::Rect& block, std::int64_t interval) {
  if (!clip.still) return read_block(videos, clip, first, count, block, interval);
  const media::Frame image = media::read_on_black(clip.path);
  check_size(clip, image);
  degrade::Frames frames;
  frames.assign(static_cast<std::size_t>(count), cut_picture(image, block));
  return frames;
}

/// Converts only the pixels around `block` to RGB, with `native.frame` as the buffer.
cv::Mat cut_native(const Clip& clip, media::NativeFrame& native, const cv::Rect& block) {
  if (!native.yuv) {
    check_size(clip, native.frame);
    return cut_picture(native.frame, block);
  }
  check_size(clip, native.yuv->layout);
  // The margin covers the chroma filter, and the grid keeps each pixel in the same SIMD lane.
  constexpr int margin = 16, grid = 32;
  const auto before = [](int position) { return std::max(position - margin, 0) / grid * grid; };
  const auto after = [](int position, int end) {
    return std::min(cv::roundUp(position + margin, grid), end);
  };
  const cv::Rect around(
      cv::Point(before(block.x), before(block.y)),
      cv::Point(after(block.br().x, clip.width), after(block.br().y, clip.height)));
  media::convert_region(*native.yuv, around.x, around.y, around.width, around.height, native.frame);
  return cut_picture(native.frame, block - around.tl());
}

cv::Rect scaled(const cv::Rect& block, int scale) {
  return {block.tl() * scale, block.size() * scale};
}

}  // namespace

cv::Mat cut_picture(const media::Frame& frame, const cv::Rect& part) {
  cv::Mat planes[3], picture;
  for (int channel = 0; channel < 3; ++channel) {
    planes[channel] = cv::Mat(frame.height, frame.width, CV_32FC1,
                              const_cast<float*>(frame.plane(channel)))(part);
  }
  cv::merge(planes, 3, picture);
  return picture *= 255.0;
}

degrade::Frames read_block(OpenVideos& videos, const Clip& clip, std::int64_t first,
                           std::int64_t count, const cv::Rect& block, std::int64_t interval) {
  const std::int64_t place =
      clip.places.empty() ? first : clip.places.at(static_cast<std::size_t>(first));
  OpenVideos::Reader reader = videos.open_at(clip, place);
  media::NativeFrame frame;
  degrade::Frames frames;
  while (static_cast<std::int64_t>(frames.size()) < count && reader->next(frame)) {
    frames.push_back(cut_native(clip, frame, block));
    const std::int64_t taken = std::ssize(frames);
    if (interval > 1 && taken < count && !reader->go_to(place + taken * interval)) break;
  }
  // Behind an image that was skipped, the others have the wrong numbers.
  if (frames.empty() || (reader->video().info().image_folder && reader->video().damaged())) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: frame {} cannot be decoded", clip.path.string(), first));
  }
  while (static_cast<std::int64_t>(frames.size()) < count) frames.push_back(frames.back());
  videos.give_back(clip, std::move(reader));
  return frames;
}

degrade::Frames glide_over(const Clip& photo, std::int64_t count, const cv::Rect& block,
                           const CameraPath& path) {
  const media::Frame image = media::read_on_black(photo.path);
  check_size(photo, image);
  const cv::Mat whole = cut_picture(image, {0, 0, photo.width, photo.height});
  const double direction = 2.0 * std::numbers::pi * path.angle;
  const double pixels = 4.0 * path.speed;
  const double zoom_step = 0.01 * (path.zoom - 0.5);
  const double most = 1.0 + std::abs(zoom_step) * static_cast<double>(count);
  degrade::Frames frames;
  for (std::int64_t t = 0; t < count; ++t) {
    const double middle = static_cast<double>(t) - 0.5 * static_cast<double>(count - 1);
    const double scale = most + zoom_step * middle;  // at least 1: enlarged, never shrunk
    const double x =
        stay_inside(block.x + 0.5 * block.width + pixels * middle * std::cos(direction),
                    0.5 * block.width / scale, photo.width);
    const double y =
        stay_inside(block.y + 0.5 * block.height + pixels * middle * std::sin(direction),
                    0.5 * block.height / scale, photo.height);
    // From a pixel of the view to one of the photo, about the centres of both.
    const cv::Matx23d to_photo(1 / scale, 0, x - 0.5 - (0.5 * block.width - 0.5) / scale,  //
                               0, 1 / scale, y - 0.5 - (0.5 * block.height - 0.5) / scale);
    cv::Mat view;
    cv::warpAffine(whole, view, to_photo, block.size(), cv::INTER_CUBIC | cv::WARP_INVERSE_MAP,
                   cv::BORDER_REFLECT_101);
    frames.push_back(view);
  }
  return frames;
}

cv::Mat downscale(const cv::Mat& frame, int scale) {
  return degrade::quantise(antialiased_bicubic(frame, scale));
}

degrade::DegradedClip read_pair(OpenVideos& videos, const Clip& clip, std::int64_t first,
                                std::int64_t count, const cv::Rect& block, int scale,
                                std::int64_t interval) {
  degrade::DegradedClip pair;
  pair.hq = read_either(videos, clip, first, count, scaled(block, scale), interval);
  if (scale == 1 || clip.lq->width != clip.width) {
    pair.lq = read_either(videos, *clip.lq, first, count, block, interval);
    return pair;
  }
  constexpr int reach =
      2;  // of the kernel: with this margin, the block is a part of the whole frame
  const cv::Rect around = (block - cv::Point(reach, reach) + cv::Size(2 * reach, 2 * reach)) &
                          cv::Rect(0, 0, clip.width / scale, clip.height / scale);
  for (const cv::Mat& frame :
       read_either(videos, *clip.lq, first, count, scaled(around, scale), interval)) {
    cv::Mat small = antialiased_bicubic(frame, scale)(block - around.tl());
    cv::max(small, cv::Scalar::all(0), small);
    cv::min(small, cv::Scalar::all(255), small);
    pair.lq.push_back(small);
  }
  return pair;
}

}  // namespace oasis::data
