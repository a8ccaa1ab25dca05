#pragma once

#include <ATen/core/Tensor.h>
#include <torch/nn/module.h>

#include <cstdint>
#include <memory>

#include "oasis/model/projector_mode.h"

namespace oasis::nn {
class LinearImpl;
}

namespace oasis::model {

/// From low-quality frames to the latent that the transformer restores (eq. 3): unshuffle in time
/// and space, then one linear map per position. Parameters `proj.weight` `[latent_channels, 48 or
/// 768]` and `proj.bias`.
class Projector : public torch::nn::Module {
 public:
  Projector(ProjectorMode mode, std::int64_t latent_channels,
            const at::TensorOptions& options = {});

  ProjectorMode mode() const { return mode_; }

  /// video `[B, 3, T, h, w]` in [-1, 1], T = 4n + 1, h and w multiples of 4 -> latent
  /// `[B, latent_channels, n + 1, h / 2, w / 2]`, normalised, in float32 (float64 if the weights
  /// are). Throws `oasis::Error` for other shapes. Differentiable.
  at::Tensor forward(const at::Tensor& video) const;

  /// Xavier-uniform weight, zero bias.
  void reset_parameters(std::uint64_t seed);

  // Internal: for the library itself; may change.

  /// `forward` of frames at full size, `[B, 3, T, 4h, 4w]`, which are not enlarged again: the
  /// latent of HQ frames as the supplement's Algorithm 1 has it. `oasis::Error` (usage) unless the
  /// mode is upsampled_8x.
  at::Tensor project_full_size(const at::Tensor& frames) const;

  /// The linear map's inputs for `video`: `[B, n + 1, h / 2, w / 2, 48 or 768]`, channel
  /// ((c * 4 + dt) * r + dy) * r + dx. Group 0 is frame 0 four times, group i frames 4i - 3 to 4i.
  at::Tensor unshuffle(const at::Tensor& video) const;

 private:
  at::Tensor map(const at::Tensor& inputs) const;

  ProjectorMode mode_;
  std::shared_ptr<nn::LinearImpl> proj_;
};

}  // namespace oasis::model
