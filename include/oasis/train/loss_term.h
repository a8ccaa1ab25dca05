#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oasis/nn/named_tensors.h"

namespace oasis::train {

/// A (down, right) offset in pixels for each sample, from 0 to `loss.shift`. Empty means no shift.
using Shifts = std::vector<std::array<std::int64_t, 2>>;

/// Maps a latent `[B, C, n+1, H, W]` with even H and W, and timesteps `[B]` from 0 to 1000, to the
/// DiT's float32 velocity (noise - clean latent). Throws `oasis::Error` for other shapes.
using Velocity = std::function<at::Tensor(const at::Tensor& latent, const at::Tensor& timesteps)>;

/// One micro-batch, on the training device. Each term gets its own copies of the tensors, so an
/// in-place change affects only that term. For autograd, the copies are the originals: a term can
/// differentiate `video` with respect to `latent`, and a hook sees the gradient of the whole loss.
struct LossInputs {
  /// The prediction `[B, 3, T, H, W]`, float32, not clamped; undefined if the model has none, or
  /// if no loss needs frames (`ExtensionNeeds::frames`).
  at::Tensor video;
  at::Tensor hq;             ///< the target of `video`, in [-1, 1]
  at::Tensor lq;             ///< the model's input `[B, 3, T, H/4, W/4]`, in [-1, 1]
  at::Tensor latent;         ///< the predicted latent; undefined if the model has none
  at::Tensor target_latent;  ///< of hq; needs `loss.latent` or `ExtensionNeeds::target_latent`
  Shifts shifts = {};        ///< random crop offsets, as LPIPS and the discriminator use them
  std::int64_t step = 0;     ///< optimizer steps before this one
  /// z_L (eq. 3), from which `latent` was predicted. Defined when OASIS is trained without
  /// `distil`.
  at::Tensor lq_latent = {};
  /// Runs the trained DiT again, differentiably, with the run's head map, LoRA, precision and
  /// gradient checkpointing. Throws `oasis::Error` with `pretrain`, `network` or a custom model.
  Velocity velocity = {};
  /// False in a step that updates only the losses' parameters (`optimizer.critic_updates`). The
  /// model's outputs then need not have gradients, and a term may omit the values that train it.
  bool updates_model = true;
};

/// One summand of the loss.
struct LossValue {
  /// Letters, digits and underscores; unique among all terms. The unweighted value is logged as
  /// `loss/NAME`.
  std::string name;
  at::Tensor value;  ///< 0-dimensional: a mean over the micro-batch
  double weight = 1;
  /// If set, the value is backpropagated but left out of the logged total. This is for the loss of
  /// a helper network, such as a discriminator.
  bool auxiliary = false;
};

/// A part of the training loss.
class LossTerm {
 public:
  virtual ~LossTerm() = default;

  /// Must return the same names on every rank for a given step. To resume exactly, the values may
  /// depend only on `inputs`, `trained()` and LibTorch's default random generator.
  virtual std::vector<LossValue> forward(const LossInputs& inputs) const = 0;

  /// Parameters that are trained along with the model, like `TrainableModel::trained`. They are
  /// averaged over ranks, and saved in checkpoints and in `<output>/critic.safetensors`, but not in
  /// the final model. The gradient of all terms' parameters is clipped separately, before the
  /// global gradient clipping. With `optimizer.critic_lr` or `optimizer.critic_updates`, there is
  /// no clipping of both together.
  virtual nn::NamedTensors trained() const { return {}; }
};

using LossTerms = std::vector<std::shared_ptr<const LossTerm>>;

/// A term without parameters: `weight * loss(inputs)`, logged as `loss/NAME`.
std::shared_ptr<const LossTerm> make_loss_term(std::string name, double weight,
                                               std::function<at::Tensor(const LossInputs&)> loss);

}  // namespace oasis::train
