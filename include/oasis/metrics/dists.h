#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <memory>
#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::losses {
class Trunk;
}

namespace oasis::metrics {

/// DISTS (Ding et al., arXiv 2004.07728): an image distance that compares the means and the
/// covariances of VGG-16's features, with L2 pooling in place of max pooling. In float32, and
/// differentiable with respect to the images.
class Dists {
 public:
  /// Allocates the parameters uninitialised. Call `load` before `forward`.
  explicit Dists(c10::Device device);

  /// Loads the weights. `trunk` is the state dict of torchvision's or timm's VGG-16, and `head`
  /// holds the DISTS authors' `alpha` and `beta`. If a name or shape does not match, it throws
  /// `oasis::Error`, whose message includes `what`.
  void load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& head,
            const std::string& what);

  /// Returns the distances `[N]` between two batches of images `[N, 3, H, W]` in [-1, 1]. Throws
  /// `oasis::Error` if the shapes differ or are not of this form.
  at::Tensor forward(const at::Tensor& output, const at::Tensor& reference) const;

 private:
  std::shared_ptr<const losses::Trunk> trunk_;
  nn::NamedTensors head_;  ///< `alpha` weights the texture terms, and `beta` the structure terms.
};

}  // namespace oasis::metrics
