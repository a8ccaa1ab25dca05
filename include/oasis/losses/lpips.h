#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/TensorOptions.h>

#include <memory>
#include <string>
#include <vector>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::losses {

class Trunk;

/// The backbone of LPIPS: AlexNet to compare with published numbers, VGG-16 as a training loss.
enum class LpipsNet { alex, vgg };

/// LPIPS v0.1 (Zhang et al., CVPR 2018; PerceptualSimilarity `lpips.py`): the distance between two
/// images in the features of a frozen classifier. Differentiable with respect to the images.
/// Normalisation and sums run in float32, whatever the backbone's dtype.
class Lpips {
 public:
  /// Allocates the parameters uninitialised; call `load` before use.
  explicit Lpips(LpipsNet net, const c10::TensorOptions& options = {});

  /// Loads the weights. `trunk` is the state dict of torchvision's or timm's classifier, of which
  /// only the `features` layers are used. `linear` holds the LPIPS authors' `lin<k>.model.1.weight`
  /// tensors. If a name or shape does not match, it throws `oasis::Error`, whose message includes
  /// `what`.
  void load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& linear,
            const std::string& what);

  /// Returns the distances `[N]` between two batches of images `[N, 3, H, W]` in [-1, 1]. Throws
  /// `oasis::Error` if the shapes differ or a side is below 31 pixels (AlexNet) or 16 (VGG).
  at::Tensor forward(const at::Tensor& pred, const at::Tensor& reference) const;

  /// The backbone's parameters, then those of the linear layers, under the names that `load` reads.
  nn::NamedTensors parameters() const;

 private:
  LpipsNet net_;
  std::shared_ptr<const Trunk> trunk_;
  nn::NamedTensors linear_;  ///< each feature layer's per-channel weights
};

}  // namespace oasis::losses
