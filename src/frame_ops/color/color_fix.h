#pragma once

#include <ATen/core/Tensor.h>

#include <string>

namespace oasis::frame_ops {

/// Brings the colours of upscaled frames back to those of the input.
enum class ColorFix {
  none,
  wavelet,  ///< the low frequencies of the input, the high ones of the result
  adain,    ///< mean and standard deviation of the input, per channel
};

/// "none", "wavelet" or "adain"; anything else throws `oasis::Error`.
ColorFix color_fix_from(const std::string& name);
std::string to_string(ColorFix fix);

/// The filter L of `wavelet_color_fix`, on `[N, C, H, W]` or `[C, H, W]`.
at::Tensor low_frequencies(at::Tensor planes, std::int64_t levels);

/// StableSR's wavelet correction (`wavelet_color_fix.py`): content + L(style - content) with L a
/// cascade of `levels` 3x3 binomial filters of dilation 1, 2, 4, ...; edges repeated: it looks
/// 2^levels - 1 pixels far. content (the result) and style (the input enlarged to its size) `[N, 3,
/// H, W]`, any range; no clamp. Each frame and channel by itself.
at::Tensor wavelet_color_fix(const at::Tensor& content, const at::Tensor& style,
                             std::int64_t levels = 5);

/// Adaptive instance normalisation: mean and variance over a channel's pixels; `eps` is added to
/// the variances. StableSR's are `unbiased`, FlashVSR's are not; a channel of one pixel has 0.
at::Tensor adain_color_fix(const at::Tensor& content, const at::Tensor& style, double eps = 1e-5,
                           bool unbiased = false);

/// The chosen correction with FlashVSR's options.
at::Tensor fix_colors(const at::Tensor& content, const at::Tensor& style, ColorFix fix);

}  // namespace oasis::frame_ops
