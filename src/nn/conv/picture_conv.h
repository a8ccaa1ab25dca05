#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <cstdint>

namespace oasis::nn {

/// How a `PictureConv` is computed.
enum class ConvMethod {
  torch,     ///< by torch's convolution: any device and precision
  direct,    ///< by the processor's matrix units: bf16 only
  winograd,  ///< by oneDNN's small matmuls, with a quarter of the multiplications: float32 only
  /// `winograd` with 6x6 tiles: faster, but with four times the rounding error.
  large_winograd,
};

/// The fastest for a processor: matrix units (AMX) finish direct products sooner than the steps
/// that would save some. `torch` where oneDNN has no small matrix products.
ConvMethod fastest_conv(c10::ScalarType precision, c10::Device device);

/// What a `PictureConv` sees of the picture that it is given.
enum class ConvInput {
  picture,  ///< the picture
  doubled,  ///< the picture enlarged by 2 in both directions, each pixel repeated
};

/// What a `PictureConv` makes of its sum y and the residual r.
enum class ConvActivation {
  prelu,  ///< prelu(y) + r
  silu,   ///< silu(y) + r
  gate,   ///< (y + r) (sigmoid(y) - 1/2): SPAN's attention
};

/// The least count of at least `channels` that convolutions read and write without a padded copy.
/// A network of another width runs faster with weights that are padded with zeros.
std::int64_t whole_channels(std::int64_t channels, c10::ScalarType precision, ConvMethod method);

/// A 3x3 convolution of one picture, stride 1 and zeros around, with its activation.
///
/// Pictures are `[height, width, channels]` with the channels next to one another. `narrow(2, ...)`
/// of a wider picture is one, too: dense blocks write into one and need no concatenation.
class PictureConv {
 public:
  /// weight `[O, C, 3, 3]`, bias `[O]`, slope `[O]`: the factor of values below 0 for `prelu`;
  /// undefined: 1.
  PictureConv(const at::Tensor& weight, const at::Tensor& bias, const at::Tensor& slope,
              c10::ScalarType precision, c10::Device device, ConvMethod method,
              ConvInput input = ConvInput::picture,
              ConvActivation activation = ConvActivation::prelu);

  /// out = activation(convolution(in)) + residual. in `[h, w, C]` in the layer's precision, out and
  /// residual `[H, W, O]` in that or both in float32. `again`, of their shape and in the layer's
  /// precision, gets the result as well. `out` may be the residual; nothing written may overlap
  /// `in`.
  void operator()(const at::Tensor& in, const at::Tensor& out, const at::Tensor& residual = {},
                  const at::Tensor& again = {}) const;

  /// The same into a new picture.
  at::Tensor operator()(const at::Tensor& in) const;

  /// Multiply-adds of a direct convolution for one pixel of its result.
  double macs() const;

 private:
  void run_torch(const at::Tensor& in, const at::Tensor& out, const at::Tensor& residual,
                 const at::Tensor& again) const;

  ConvMethod method_;
  ConvInput input_;
  ConvActivation activation_;
  std::int64_t in_channels_;
  std::int64_t out_channels_;
  at::Tensor weight_;  ///< `[O, C, 3, 3]`, or as the matrix products take it
  at::Tensor bias_;
  at::Tensor slope_;
};

}  // namespace oasis::nn
