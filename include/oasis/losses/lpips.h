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

/// The trunk of LPIPS: AlexNet to compare with published numbers, VGG-16 as a training loss.
enum class LpipsNet { alex, vgg };

/// LPIPS v0.1 (Zhang et al., CVPR 2018; PerceptualSimilarity `lpips.py`): the distance of two
/// images in the features of a frozen classifier. Differentiable with respect to the images;
/// normalisation and sums run in float32 whatever the trunk's dtype.
class Lpips {
 public:
  /// Parameters are allocated without values: `load` them.
  explicit Lpips(LpipsNet net, const c10::TensorOptions& options = {});

  /// `trunk`: torchvision's or timm's classifier (`features.<i>.weight`; the classifier's own
  /// layers are ignored). `linear`: the released `lin<k>.model.1.weight`. Throws as
  /// `checkpoint::load_strictly`.
  void load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& linear,
            const std::string& what);

  /// pred, reference `[N, 3, H, W]` in [-1, 1] -> distances `[N]`. Throws `oasis::Error` if the
  /// shapes differ or a side is below 31 pixels (AlexNet) or 16 (VGG).
  at::Tensor forward(const at::Tensor& pred, const at::Tensor& reference) const;

  /// Trunk, then linear layers, by the names of `load`.
  nn::NamedTensors parameters() const;

 private:
  LpipsNet net_;
  std::shared_ptr<const Trunk> trunk_;
  nn::NamedTensors linear_;  ///< weights of the distances, per tap
};

}  // namespace oasis::losses
