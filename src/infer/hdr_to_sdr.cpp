#include "infer/hdr_to_sdr.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <array>

namespace oasis::infer {
namespace {

constexpr double kPeak = 1000;        // cd/m2, the peak luminance of HLG's reference display
constexpr double kFaintLight = 1e-6;  // cd/m2, below which colour does not matter

// Constants of the PQ (SMPTE ST 2084) and HLG (BT.2100) transfer functions.
constexpr double kM1 = 2610.0 / 16384, kM2 = 2523.0 / 4096 * 128;
constexpr double kC1 = 3424.0 / 4096, kC2 = 2413.0 / 4096 * 32, kC3 = 2392.0 / 4096 * 32;
constexpr double kA = 0.17883277, kB = 0.28466892, kC = 0.55991073;

using Row = std::array<double, 3>;
constexpr Row kLumaOfBt709 = {0.2126, 0.7152, 0.0722};
constexpr std::array<Row, 3> kFromBt2020 = {Row{1.660491, -0.587641, -0.072850},
                                            Row{-0.124550, 1.132900, -0.008349},
                                            Row{-0.018151, -0.100579, 1.118730}};
constexpr std::array<Row, 3> kFromP3 = {Row{1.224940, -0.224940, 0}, Row{-0.042057, 1.042057, 0},
                                        Row{-0.019638, -0.078636, 1.098274}};

/// Weighted sum of the components, `[1, h, w]`.
at::Tensor sum_of(const at::Tensor& light, const Row& weights) {
  return (light[0] * weights[0] + light[1] * weights[1] + light[2] * weights[2]).unsqueeze(0);
}

at::Tensor light_of_pq(const at::Tensor& signal) {
  const at::Tensor root = signal.clamp(0, 1).pow_(1 / kM2);
  return (root - kC1).clamp_min_(0).div_(kC2 - kC3 * root).pow_(1 / kM1).mul_(10000);
}

at::Tensor pq_of_light(const at::Tensor& light) {
  const at::Tensor power = (light / 10000).pow_(kM1);
  return (power * kC2 + kC1).div_(power * kC3 + 1).pow_(kM2);
}

double pq_of_light(double light) {
  return pq_of_light(at::full({}, light, at::kDouble)).item<double>();
}

/// Converts an HLG signal to linear scene light, which is 1 at HLG's peak.
at::Tensor scene_of_hlg(const at::Tensor& signal) {
  const at::Tensor code = signal.clamp_min(0);
  return at::where(code <= 0.5, code * code / 3, ((code - kC) / kA).exp_().add_(kB).div_(12));
}

at::Tensor hlg_of_scene(const at::Tensor& light) {
  const at::Tensor bright = (light * 12 - kB).clamp_min_(kFaintLight).log_().mul_(kA).add_(kC);
  return at::where(light <= 1.0 / 12, (light * 3).sqrt_(), bright);
}

at::Tensor in_bt709(const at::Tensor& light, int primaries) {
  const bool is_p3 = primaries == 11 || primaries == 12;
  if (!is_p3 && primaries != 9) return light;
  const auto& matrix = is_p3 ? kFromP3 : kFromBt2020;
  return at::cat({sum_of(light, matrix[0]), sum_of(light, matrix[1]), sum_of(light, matrix[2])});
}

/// Compresses luminance in cd/m2 from a display's `peak` to `kPeak`, with the curve of BT.2390.
/// The curve is as in libplacebo's src/tone_mapping.c (https://github.com/haasn/libplacebo).
at::Tensor tone_mapped(const at::Tensor& light, double peak) {
  const double top = pq_of_light(peak), end = pq_of_light(kPeak) / top;
  const double knee = 1.5 * end - 0.5;
  const at::Tensor from = (pq_of_light(light) / top).clamp_max_(1);
  const at::Tensor t = (from - knee) / (1 - knee), t2 = t * t, t3 = t2 * t;
  const at::Tensor curve =
      (2 * t3 - 3 * t2 + 1) * knee + (t3 - 2 * t2 + t) * (1 - knee) + (3 * t2 - 2 * t3) * end;
  return light_of_pq(at::where(from < knee, from, curve) * top);
}

/// Converts display light to scene light for HLG's reference display (BT.2100's inverse OOTF).
at::Tensor scene_of_light(at::Tensor light, double peak) {
  if (peak > kPeak) {
    const at::Tensor largest = light.amax(0, /*keepdim=*/true).clamp_min_(kFaintLight);
    light = light * (tone_mapped(largest, peak) / largest);
  }
  const at::Tensor luma = sum_of(light, kLumaOfBt709).clamp_min_(kFaintLight);
  return light / kPeak * (luma / kPeak).pow_(1 / 1.2 - 1);
}

}  // namespace

at::Tensor to_sdr(const at::Tensor& signal, const media::ColorInfo& color) {
  at::Tensor scene;
  if (color.transfer == 16) {
    const double peak = color.mastering ? color.mastering->max_luminance / 10000.0 : 0;
    scene = scene_of_light(in_bt709(light_of_pq(signal), color.primaries), peak);
  } else {
    scene = in_bt709(scene_of_hlg(signal), color.primaries);
  }
  return hlg_of_scene(scene.clamp_min(0)).clamp_(0, 1);
}

media::ColorInfo sdr_color() { return {.matrix = 1, .primaries = 1, .transfer = 1}; }

}  // namespace oasis::infer
