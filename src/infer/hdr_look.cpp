#include "infer/hdr_look.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

namespace oasis::infer {
namespace {

constexpr int kPq = 16;
constexpr double kDarkest = 1e-6;  // a darker pixel is treated as colourless

// The tone curve for PQ consists of two hyperbolas. They meet at 50 cd/m2, where the signal
// `kMiddle` maps to `kShown` with slope `kContrast`.
constexpr double kMiddle = 0.44, kShown = 0.53, kContrast = 1.9;
constexpr double kToe = (1 - kContrast * kMiddle / kShown) / kMiddle;
constexpr double kShoulder = (kContrast * (1 - kMiddle) / (1 - kShown) - 1) / (1 - kMiddle);

/// Returns the curvature for each value: `kToe` below the curve's middle, `kShoulder` above it.
at::Tensor bend(const at::Tensor& from_middle) {
  return at::where(from_middle < 0, kToe, kShoulder);
}

/// Returns the saturation boost that makes typical colours in these primaries look as in BT.709.
double saturation_boost(const media::ColorInfo& color) {
  if (color.primaries == 9) return 0.5;                             // BT.2020
  if (color.primaries == 11 || color.primaries == 12) return 0.25;  // P3
  return 0;
}

/// Returns each pixel's saturation, (max - min) / max over its components, as `[1, h, w]`.
at::Tensor purity(const at::Tensor& image, const at::Tensor& largest) {
  return (largest - image.amin(0, /*keepdim=*/true)).div_(largest.clamp_min(kDarkest));
}

/// Scales saturation: multiplies each component's distance from the largest one by `factor`.
at::Tensor spread(const at::Tensor& image, const at::Tensor& largest, const at::Tensor& factor) {
  return (image - largest).mul_(factor).add_(largest);
}

}  // namespace

at::Tensor to_ordinary(const at::Tensor& signal, const media::ColorInfo& color) {
  at::Tensor image = signal;
  if (color.transfer == kPq) {
    const at::Tensor from = signal - kMiddle;
    image = (from * kContrast).div_(bend(from).mul_(from).add_(1)).add_(kShown);
  }
  const double pale = saturation_boost(color);
  if (pale == 0) return image;
  const at::Tensor largest = image.amax(0, /*keepdim=*/true);
  const at::Tensor factor = purity(image, largest).mul_(pale).add_(1).reciprocal_().mul_(1 + pale);
  return spread(image, largest, factor);
}

at::Tensor from_ordinary(const at::Tensor& image, const media::ColorInfo& color) {
  at::Tensor signal = image;
  const double pale = saturation_boost(color);
  if (pale != 0) {
    const at::Tensor largest = image.amax(0, /*keepdim=*/true);
    const at::Tensor factor = purity(image, largest).mul_(-pale).add_(1 + pale).reciprocal_();
    signal = spread(image, largest, factor);
  }
  if (color.transfer != kPq) return signal;
  const at::Tensor from = signal - kShown;
  return from.div(bend(from).mul_(from).neg_().add_(kContrast)).add_(kMiddle);
}

media::Frame as_ordinary(media::Frame frame, const media::ColorInfo& color) {
  if (!color.is_hdr()) return frame;
  const at::Tensor image = at::from_blob(frame.rgb.data(), {3, frame.height, frame.width});
  image.copy_(to_ordinary(image.clamp(0, 1), color));
  return frame;
}

}  // namespace oasis::infer
