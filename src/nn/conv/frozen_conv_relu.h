#pragma once

#include <ATen/core/Tensor.h>
#include <c10/util/intrusive_ptr.h>

namespace oasis::nn {

/// A 3x3 convolution with zero padding and a ReLU, whose weights are not trained. In float32 on a
/// CPU, `image_conv` computes the output and the input gradient. The forward and backward passes
/// then each cache transformed filters of four times the weight's size, because on small images the
/// transform costs more than the convolution.
class FrozenConvRelu {
 public:
  /// `weight` is `[O, C, 3, 3]` and `bias` is `[O]`. Neither is copied, so their values may be
  /// loaded later.
  FrozenConvRelu(at::Tensor weight, at::Tensor bias);
  FrozenConvRelu(FrozenConvRelu&&) noexcept;
  ~FrozenConvRelu();

  /// `[N, C, H, W]` -> `[N, O, H, W]`; fastest in channels last. Thread-safe.
  at::Tensor operator()(const at::Tensor& images) const;

 private:
  struct Weights;
  struct Function;
  c10::intrusive_ptr<Weights> weights_;
};

}  // namespace oasis::nn
