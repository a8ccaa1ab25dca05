#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>

namespace oasis::nn {
class VideoConvFilters;
}

namespace oasis::flow {

/// A float32 convolution for inference, zero-padded by half its kernel. On a CPU, a 3x3 kernel of
/// stride 1 uses the Winograd algorithm, whose filters the constructor transforms.
class PreparedConv {
 public:
  /// `weight` is `[O, C, rows, columns]`. `bias` is `[O]` or undefined.
  explicit PreparedConv(const at::Tensor& weight, at::Tensor bias = {}, std::int64_t stride = 1);

  /// `[N, C, H, W]` -> `[N, O, H / stride, W / stride]`, channels last.
  at::Tensor operator()(const at::Tensor& x, bool relu = false) const;

 private:
  at::Tensor weight_, bias_;
  std::int64_t stride_;
  std::shared_ptr<const nn::VideoConvFilters> winograd_;
};

}  // namespace oasis::flow
