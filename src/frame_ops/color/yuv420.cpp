#include "frame_ops/color/yuv420.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <optional>
#include <string>

#include "core/yuv_coding.h"
#include "frame_ops/color/yuv420_paths.h"
#include "frame_ops/custom_kernels.h"
#include "kernels/yuv420_math.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

/// Returns the Catmull-Rom taps for resampling chroma whose sample j lies at pixel 2 j + `site`.
kernels::ChromaFilter chroma_filter(double site) {
  kernels::ChromaFilter filter{};
  for (int odd = 0; odd < 2; ++odd) {
    for (int i = 0; i < kernels::kChromaUpTaps; ++i) {
      filter.up[odd][i] =
          static_cast<float>(catmull_rom(i - kernels::kChromaUpReach - (odd - site) / 2));
    }
  }
  for (int i = 0; i < kernels::kChromaDownTaps; ++i) {
    filter.down[i] =
        static_cast<float>(catmull_rom((i - kernels::kChromaDownReach - site) / 2) / 2);
  }
  return filter;
}

std::string describe_plane(const at::Tensor& plane) {
  if (!plane.defined()) return "undefined";
  return fmt::format("{} [{}] on {}", c10::toString(plane.scalar_type()),
                     fmt::join(plane.sizes(), ", "), plane.device().str());
}

void require_yuv_planes(const YuvPlanes& planes, const YuvFormat& format) {
  const auto holds_codes = [&](const at::Tensor& plane) {
    if (!plane.defined() || plane.dim() != 2 || plane.numel() == 0) return false;
    const at::ScalarType dtype = plane.scalar_type();
    return format.depth == 8 ? dtype == at::kByte : dtype == at::kShort || dtype == at::kUInt16;
  };
  const auto is_chroma = [&](const at::Tensor& plane) {
    return holds_codes(plane) && plane.device() == planes.y.device() &&
           plane.size(0) == (planes.y.size(0) + 1) / 2 &&
           plane.size(1) == (planes.y.size(1) + 1) / 2;
  };
  if (holds_codes(planes.y) && (planes.y.stride(1) == 1 || planes.y.size(1) == 1) &&
      is_chroma(planes.u) && is_chroma(planes.v)) {
    return;
  }
  throw Error(fmt::format("not the planes of {}-bit YUV 4:2:0: {}; {}; {}", format.depth,
                          describe_plane(planes.y), describe_plane(planes.u),
                          describe_plane(planes.v)));
}

/// Views a uint16 plane as int16, because few LibTorch operators support uint16.
at::Tensor operable_codes(const at::Tensor& plane) {
  return plane.scalar_type() == at::kUInt16 ? plane.view(at::kShort) : plane;
}

}  // namespace

bool is_convertible(const YuvFormat& format) {
  return luma_weights(format.matrix).has_value() && format.depth >= 8 && format.depth <= 12 &&
         format.chroma_location >= 0 && format.chroma_location <= 6;
}

kernels::YuvCoefficients yuv_coefficients(const YuvFormat& format) {
  const std::optional<LumaWeights> weights = luma_weights(format.matrix);
  if (!weights || !is_convertible(format)) {
    throw Error(
        fmt::format("no direct conversion of {}-bit YUV with matrix {} and chroma location {}",
                    format.depth, format.matrix, format.chroma_location));
  }
  const double red = weights->red, blue = weights->blue, green = 1 - red - blue;
  const auto [luma_zero, luma_span, chroma_zero, chroma_span, top] =
      yuv_levels(format.depth, format.full_range);
  // The scale factors from B - Y to U, and from R - Y to V, in code values.
  const double u = chroma_span / (2 - 2 * blue), v = chroma_span / (2 - 2 * red);
  const ChromaSite site = chroma_site(format.chroma_location);
  const auto f = [](double value) { return static_cast<float>(value); };
  return {.luma_zero = f(luma_zero),
          .chroma_zero = f(chroma_zero),
          .top = f(top),
          .luma_step = f(1 / luma_span),
          .r_v = f(1 / v),
          .g_u = f(-blue / green / u),
          .g_v = f(-red / green / v),
          .b_u = f(1 / u),
          .to_y = {f(red * luma_span), f(green * luma_span), f(blue * luma_span)},
          .to_u = {f(-red * u), f(-green * u), f((1 - blue) * u)},
          .to_v = {f((1 - red) * v), f(-green * v), f(-blue * v)},
          .horizontal = chroma_filter(site.x),
          .vertical = chroma_filter(site.y)};
}

kernels::YuvImage yuv_image(const YuvPlanes& planes) {
  const auto view = [](const at::Tensor& plane) {
    return kernels::YuvPlane{plane.data_ptr(), plane.stride(0), plane.stride(1)};
  };
  return {view(planes.y),
          view(planes.u),
          view(planes.v),
          static_cast<int>(planes.y.size(1)),
          static_cast<int>(planes.y.size(0)),
          planes.y.element_size() == 2};
}

at::Tensor yuv_to_rgb(const YuvPlanes& planes, const YuvFormat& format) {
  const kernels::YuvCoefficients coefficients = yuv_coefficients(format);
  require_yuv_planes(planes, format);
  if (auto fused = try_yuv_to_rgb(planes, coefficients)) return *fused;
  if (planes.y.is_cpu()) {
    at::Tensor rgb = at::empty({3, planes.y.size(0), planes.y.size(1)}, at::kFloat);
    yuv_to_rgb_by_rows(planes, coefficients, rgb);
    return rgb;
  }
  const auto codes = [](const at::Tensor& plane) { return operable_codes(plane).to(at::kFloat); };
  return yuv_to_rgb_by_operators({codes(planes.y), codes(planes.u), codes(planes.v)}, coefficients);
}

void rgb_to_yuv(const at::Tensor& rgb, const YuvFormat& format, const YuvPlanes& planes) {
  const kernels::YuvCoefficients coefficients = yuv_coefficients(format);
  require_yuv_planes(planes, format);
  if (!rgb.defined() || !rgb.is_floating_point() || rgb.dim() != 3 || rgb.size(0) != 3 ||
      rgb.sizes().slice(1) != planes.y.sizes() || rgb.device() != planes.y.device()) {
    throw Error(fmt::format("RGB {} does not match the luma plane, {}", describe_plane(rgb),
                            describe_plane(planes.y)));
  }
  const at::Tensor pixels = (rgb.stride(2) == 1 ? rgb : rgb.contiguous()).to(at::kFloat);
  if (try_rgb_to_yuv(pixels, coefficients, planes)) return;
  if (rgb.is_cpu()) return rgb_to_yuv_by_rows(pixels, coefficients, planes);
  const YuvPlanes codes = rgb_to_yuv_by_operators(pixels, coefficients);
  operable_codes(planes.y).copy_(codes.y.round_());
  operable_codes(planes.u).copy_(codes.u.round_());
  operable_codes(planes.v).copy_(codes.v.round_());
}

}  // namespace oasis::frame_ops
