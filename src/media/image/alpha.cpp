#include "media/image/alpha.h"

#include <algorithm>
#include <opencv2/imgproc.hpp>

#include "media/color/picture_kind.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

constexpr float kLeastOpaque = 0.95F;

/// Inpaints `values` `[h, w]` from an image pyramid, given `weights` in [0, 1]. A pixel of weight 1
/// keeps its value; the others are blended with the averages of ever larger neighbourhoods.
cv::Mat fill_gaps(const cv::Mat& values, const cv::Mat& weights) {
  double least = 0;
  cv::minMaxLoc(weights, &least);
  if (least == 1 || std::max(values.cols, values.rows) == 1) return values;
  const cv::Size half((values.cols + 1) / 2, (values.rows + 1) / 2);
  cv::Mat sum, weight, rest;
  cv::resize(values.mul(weights), sum, half, 0, 0, cv::INTER_AREA);
  cv::resize(weights, weight, half, 0, 0, cv::INTER_AREA);
  cv::divide(sum, cv::max(weight, 1e-6), sum);
  cv::resize(fill_gaps(sum, cv::min(4 * weight, 1)), rest, values.size(), 0, 0, cv::INTER_LINEAR);
  return rest + (values - rest).mul(weights);
}

}  // namespace

std::vector<float> read_alpha(const AVFrame& image) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(image);
  const bool palette = is_palette(descriptor);
  const int component = palette ? 0 : descriptor.nb_components - 1;
  const int depth = palette ? 8 : descriptor.comp[component].depth;
  if (!palette && ((descriptor.flags & AV_PIX_FMT_FLAG_ALPHA) == 0 || depth > 16)) return {};
  const auto width = static_cast<std::size_t>(image.width);
  const std::uint32_t opaque = (1U << depth) - 1;
  std::vector<float> alpha(width * static_cast<std::size_t>(image.height));
  std::vector<std::uint16_t> codes(width);
  auto next = alpha.begin();
  for (int y = 0; y < image.height; ++y) {
    av_read_image_line2(codes.data(), const_cast<const std::uint8_t**>(image.data), image.linesize,
                        &descriptor, 0, y, component, image.width, 0, 2);
    const auto* colours = reinterpret_cast<const std::uint32_t*>(image.data[1]);
    next = std::transform(codes.begin(), codes.end(), next, [&](std::uint32_t code) {
      return static_cast<float>(palette ? colours[code] >> 24 : code) / static_cast<float>(opaque);
    });
  }
  if (std::all_of(alpha.begin(), alpha.end(), [](float value) { return value == 1; })) return {};
  return alpha;
}

bool is_opaque(const std::vector<float>& alpha) {
  return std::ranges::all_of(alpha, [](float value) { return value >= kLeastOpaque; });
}

bool is_invisible(const std::vector<float>& alpha) {
  return !alpha.empty() && std::ranges::all_of(alpha, [](float value) { return value == 0; });
}

std::vector<float> resize_alpha(const std::vector<float>& alpha, int width, int height,
                                int new_width, int new_height) {
  if (alpha.empty()) return {};
  const cv::Mat plane = cv::Mat(alpha).reshape(1, height);
  const cv::Size size(new_width, new_height);
  cv::Mat resized, lowest, highest;
  cv::resize(plane, resized, size, 0, 0, new_width < width ? cv::INTER_AREA : cv::INTER_CUBIC);
  if (new_width >= width) {  // Clamping to the neighbours' range removes the kernel's ringing.
    cv::erode(plane, lowest, cv::Mat());
    cv::dilate(plane, highest, cv::Mat());
    cv::resize(lowest, lowest, size, 0, 0, cv::INTER_NEAREST);
    cv::resize(highest, highest, size, 0, 0, cv::INTER_NEAREST);
    cv::max(resized, lowest, resized);
    cv::min(resized, highest, resized);
  }
  return {resized.ptr<float>(), resized.ptr<float>() + resized.total()};
}

void spread_colors(Frame& image, const std::vector<float>& alpha) {
  const cv::Mat visible(image.height, image.width, CV_32F, const_cast<float*>(alpha.data()));
  // The colours of almost transparent pixels are stored inaccurately, so they get less weight.
  const cv::Mat weights = cv::min(8 * visible, 1);
  for (int channel = 0; channel < 3; ++channel) {
    cv::Mat plane(image.height, image.width, CV_32F, image.plane(channel));
    fill_gaps(plane, weights).copyTo(plane);
  }
}

void unpremultiply(Frame& image, const std::vector<float>& alpha) {
  for (int channel = 0; channel < 3; ++channel) {
    float* values = image.plane(channel);
    for (std::size_t i = 0; i < alpha.size(); ++i) {
      if (alpha[i] > 0) values[i] = std::min(values[i] / alpha[i], 1.0F);
    }
  }
}

void log_compositing(const std::string& clip) {
  log::info(
      "{}: transparent pixels are composited on black; --filter format=rgb24 gives their stored "
      "colours",
      clip);
}

ClipAlpha::ClipAlpha(Transparency transparency, const std::vector<float>& first,
                     const std::function<Planes()>& read_later, const std::function<bool()>& scan)
    : transparency_(transparency) {
  if (is_ignored() || (transparency == Transparency::on_black && !is_invisible(first))) return;
  Planes planes = read_later && (is_opaque(first) || is_invisible(first)) ? read_later() : Planes();
  planes.push_back(first);
  is_unused_ = std::ranges::all_of(planes, is_invisible) && !(scan && scan());
  if (is_unused_) transparency_ = Transparency::ignore;
  in_all_frames_ = transparency_ == Transparency::keep && !std::ranges::all_of(planes, is_opaque);
}

bool ClipAlpha::apply(Frame& frame, AlphaKind kind) const {
  if (is_ignored() || is_opaque(frame.alpha)) {
    frame.alpha = of_opaque_frame(frame.plane_size());
    return false;
  }
  if (transparency_ == Transparency::keep) {
    if (kind == AlphaKind::premultiplied) unpremultiply(frame, frame.alpha);
    spread_colors(frame, frame.alpha);
    return false;
  }
  for (int channel = 0; channel < 3 && kind != AlphaKind::premultiplied; ++channel) {
    float* values = frame.plane(channel);
    for (const float alpha : frame.alpha) *values++ *= alpha < kLeastOpaque ? alpha : 1;
  }
  frame.alpha.clear();
  return true;
}

std::vector<float> ClipAlpha::of_opaque_frame(std::size_t pixels) const {
  return std::vector<float>(in_all_frames_ ? pixels : 0, 1);
}

}  // namespace oasis::media
