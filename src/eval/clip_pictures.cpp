#include "eval/clip_pictures.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "core/interrupt.h"
#include "media/image/image_bytes.h"
#include "oasis/core/error.h"
#include "report/page.h"

namespace oasis::eval {
namespace {

constexpr std::int64_t kMostRows = 1024;  // of a slice through time

/// As PNG or JPEG; frame `[3, h, w]` of either form.
Picture encode(const at::Tensor& frame, bool png) {
  const at::Tensor bgr = to_bytes(frame).flip(0).permute({1, 2, 0}).contiguous();
  const int height = static_cast<int>(bgr.size(0));
  const int width = static_cast<int>(bgr.size(1));
  const cv::Mat picture(height, width, CV_8UC3, bgr.data_ptr());
  return {png ? report::data_uri("image/png", media::png_bytes(picture))
              : report::data_uri("image/jpeg", media::jpeg_bytes(picture, 93)),
          width, height};
}

Picture encode_frame(const at::Tensor& frame) {
  return encode(frame, /*png=*/frame.size(1) * frame.size(2) <= 512 * 512);
}

Picture encode_rows(const at::Tensor& rows) {
  return rows.defined() ? encode(rows, /*png=*/true) : Picture();
}

/// The frame of the low-quality clip enlarged to the size of the output, if there is one.
Picture bicubic(const FramePair& pair, const std::filesystem::path& input, StreamOptions options) {
  if (input.empty()) return {};
  options.places = {options.places.empty() ? options.frames.first_frame + pair.index
                                           : options.places[static_cast<std::size_t>(pair.index)]};
  const auto frame = FrameStream(input, options).next();
  if (!frame) return {};
  return encode_frame(resize_frame(*frame, pair.output.size(1), pair.output.size(2)));
}

}  // namespace

void PictureCollector::add(const FramePair& pair, double psnr) {
  if (pair.index == frames_ / 2) middle_ = pair;
  if (psnr < worst_psnr_) {
    worst_ = pair;
    worst_psnr_ = psnr;
  }
  const std::int64_t stride = frames_ / kMostRows + 1;
  if (pair.index % stride != 0) return;
  // All rows share one allocation, since a small tensor per frame would fragment the heap.
  const auto add_middle_row = [&](const at::Tensor& frame, at::Tensor& rows) {
    if (!rows.defined()) rows = frame.new_empty({3, (frames_ - 1) / stride + 1, frame.size(2)});
    rows.select(1, pair.index / stride).copy_(frame.select(1, frame.size(1) / 2));
  };
  add_middle_row(pair.output, output_rows_);
  if (pair.reference.defined()) add_middle_row(pair.reference, reference_rows_);
}

void PictureCollector::finish(ClipResult& result, const std::filesystem::path& input,
                              const StreamOptions& options) const {
  const auto show = [&](const FramePair& pair, const std::string& why) {
    FramePictures shown{pair.index, why, encode_frame(pair.output), {}, {}};
    if (pair.reference.defined()) shown.reference = encode_frame(pair.reference);
    try {
      shown.bicubic = bicubic(pair, input, options);
    } catch (const Error& error) {
      throw_if_interrupted();
      result.notes.push_back(fmt::format("no bicubic image: {}", error.what()));
    }
    result.pictures.frames.push_back(std::move(shown));
  };
  if (worst_.output.defined()) show(worst_, "lowest PSNR");
  if (!worst_.output.defined() || worst_.index != middle_.index) show(middle_, "middle");
  result.pictures.slice_output = encode_rows(output_rows_);
  result.pictures.slice_reference = encode_rows(reference_rows_);
}

std::vector<std::size_t> clips_to_picture(const EvaluationResult& result,
                                          const EvaluationOptions& options) {
  const MetricInfo& metric = result.metrics.front();
  const auto rank = [&](std::size_t i) {
    const ClipResult& clip = result.clips[i];
    double quality = std::numeric_limits<double>::infinity();
    const auto score = clip.scores.find(metric.key);
    if (score != clip.scores.end() && !std::isnan(score->second)) {
      quality = metric.higher_is_better ? score->second : -score->second;
    }
    return std::pair(std::ranges::count(options.preferred_clips, clip.name) == 0, quality);
  };
  std::vector<std::size_t> chosen;
  for (std::size_t i = 0; i < result.clips.size(); ++i) {
    if (result.clips[i].error.empty()) chosen.push_back(i);
  }
  std::ranges::stable_sort(chosen, {}, rank);
  chosen.resize(std::min(chosen.size(), options.max_clips_with_pictures));
  return chosen;
}

}  // namespace oasis::eval
