#pragma once

#include <ATen/core/Tensor.h>

// Pixel losses. Each takes two tensors of one shape and device, and returns a differentiable
// scalar.

namespace oasis::losses {

/// The mean of (a - b)^2 over all elements. The OASIS paper uses it as the latent loss (eq. 8) and
/// the pixel loss (eq. 9).
at::Tensor mean_squared_error(const at::Tensor& a, const at::Tensor& b);

/// The mean of sqrt((a - b)^2 + epsilon^2) (Charbonnier et al., ICIP 1994), the training loss of
/// small models. `epsilon` has the same units as the values.
at::Tensor charbonnier(const at::Tensor& a, const at::Tensor& b, double epsilon = 1e-3);

/// The PSNR loss of NAFNet (Chen et al., ECCV 2022): the batch mean of ln(m + epsilon), where m is
/// the mean squared error of one clip. Inputs are `[B, ...]` in [-1, 1].
///
/// PSNR is 6.02 dB - 4.343 ln(m), so the loss is negative for good clips, and falls by 0.23 for
/// each dB gained. `epsilon` bounds the gradient; 1e-6 corresponds to 66 dB.
///
/// With `luma` > 0, inputs must be `[B, 3, ...]`, and a clip's error is
/// `m = (1 - luma) m_RGB + luma m_Y`, where m_Y is the mean squared error of the BT.601 luma.
at::Tensor psnr_loss(const at::Tensor& pred, const at::Tensor& reference, double epsilon = 1e-6,
                     double luma = 0);

/// The mean absolute difference between the spatial gradients (horizontal and vertical) of two
/// videos `[B, 3, T, H, W]`, averaged over `scales` levels, each halved by 2x2 average pooling. It
/// rewards correctly placed edges and needs no pretrained weights.
at::Tensor gradient_loss(const at::Tensor& pred, const at::Tensor& reference, int scales = 3);

}  // namespace oasis::losses
