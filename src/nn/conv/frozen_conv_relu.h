#pragma once

#include <ATen/core/Tensor.h>
#include <c10/util/intrusive_ptr.h>

namespace oasis::nn {

/// A 3x3 convolution with zero padding and a ReLU, whose weights are not trained. In float32 on a
/// CPU, `image_conv` computes it and its input's gradient. Each direction then keeps transformed
/// filters of four times the weight's size: on small images, making them costs more than using
/// them.
class FrozenConvRelu {
 public:
  /// weight `[O, C, 3, 3]`, bias `[O]`. They are shared, and may be filled later.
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
