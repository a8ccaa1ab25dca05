#include "frame_ops/color/color_fix.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "frame_ops/color/color_steps.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

void require_same_size(const at::Tensor& content, const at::Tensor& style) {
  if (content.dim() == 4 && content.sizes() == style.sizes()) return;
  throw Error(
      fmt::format("colour correction needs two clips [N, 3, H, W] of one size, not [{}] "
                  "and [{}]",
                  fmt::join(content.sizes(), ", "), fmt::join(style.sizes(), ", ")));
}

struct Moments {
  at::Tensor mean;
  at::Tensor deviation;
};

Moments moments(const at::Tensor& picture, double eps, bool unbiased) {
  const at::Tensor pixels = picture.flatten(2);
  const at::Tensor mean = pixels.mean(2, /*keepdim=*/true);
  const at::Tensor offset = pixels - mean;
  const std::int64_t freedom = std::max<std::int64_t>(pixels.size(2) - (unbiased ? 1 : 0), 1);
  const at::Tensor variance =
      (offset * offset).sum(2, /*keepdim=*/true) / static_cast<double>(freedom);
  return {mean.unsqueeze(-1), (variance + eps).sqrt().unsqueeze(-1)};
}

}  // namespace

ColorFix color_fix_from(const std::string& name) {
  for (const auto fix : {ColorFix::none, ColorFix::wavelet, ColorFix::adain}) {
    if (name == to_string(fix)) return fix;
  }
  throw Error(ExitCode::usage,
              fmt::format("unknown colour correction '{}'; choose none, wavelet or adain", name));
}

std::string to_string(ColorFix fix) {
  if (fix == ColorFix::none) return "none";
  return fix == ColorFix::wavelet ? "wavelet" : "adain";
}

at::Tensor low_frequencies(at::Tensor planes, std::int64_t levels) {
  for (std::int64_t level = 0; level < levels; ++level) {
    planes = binomial_blur(planes, std::int64_t{1} << level);
  }
  return planes;
}

at::Tensor wavelet_color_fix(const at::Tensor& content, const at::Tensor& style,
                             std::int64_t levels) {
  require_same_size(content, style);
  return content + low_frequencies(style - content, levels);
}

at::Tensor adain_color_fix(const at::Tensor& content, const at::Tensor& style, double eps,
                           bool unbiased) {
  require_same_size(content, style);
  const Moments from = moments(content, eps, unbiased);
  const Moments to = moments(style, eps, unbiased);
  return (content - from.mean) / from.deviation * to.deviation + to.mean;
}

at::Tensor fix_colors(const at::Tensor& content, const at::Tensor& style, ColorFix fix) {
  switch (fix) {
    case ColorFix::wavelet:
      return wavelet_color_fix(content, style);
    case ColorFix::adain:
      return adain_color_fix(content, style);
    case ColorFix::none:
      break;
  }
  return content;
}

}  // namespace oasis::frame_ops
