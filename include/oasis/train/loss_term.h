#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oasis/nn/named_tensors.h"

namespace oasis::model {
class Adapter;
}  // namespace oasis::model

namespace oasis::train {

/// For each sample, a random (down, right) offset from 0 to `loss.shift` HQ pixels. Prediction and
/// target are cropped at this offset before a perceptual or adversarial loss, which prevents grid
/// artefacts. An empty vector means no shift.
using Shifts = std::vector<std::array<std::int64_t, 2>>;

/// Runs the DiT on a latent `[B, C, frames, H, W]` with even H and W, at timesteps `[B]` from 0 to
/// 1000. Returns the predicted velocity (noise minus clean latent) in float32. Throws
/// `oasis::Error` for other shapes.
using Velocity = std::function<at::Tensor(const at::Tensor& latent, const at::Tensor& timesteps)>;

/// The inputs of a loss term for one micro-batch, on the training device. Each term gets its own
/// copies of the tensors, so an in-place change affects only that term. For autograd, the copies
/// act as the originals: a term can differentiate `video` with respect to `latent`, and a gradient
/// hook on a copy sees the gradient of the whole loss.
struct LossInputs {
  /// The predicted frames `[B, 3, T, H, W]`, float32, not clamped. Undefined if the model outputs
  /// no frames, or if no loss needs them (`ExtensionNeeds::frames`).
  at::Tensor video;
  at::Tensor hq;      ///< the target of `video`, in [-1, 1]
  at::Tensor lq;      ///< the model's input `[B, 3, T, H/4, W/4]`, in [-1, 1]
  at::Tensor latent;  ///< the predicted latent; undefined if the model has none
  /// The latent of `hq`. Defined if `loss.latent` is on or `ExtensionNeeds::target_latent` is set.
  at::Tensor target_latent;
  Shifts shifts = {};     ///< the random crop offsets that LPIPS and the discriminator use
  std::int64_t step = 0;  ///< optimizer steps before this one
  /// The latent of the LQ clip, which is the DiT's input (the paper's eq. 3). Defined only when
  /// training an OASIS model, and not in decoder distillation.
  at::Tensor lq_latent = {};
  /// Runs the DiT that is being trained on a latent of your choice, differentiably, with the run's
  /// attention patterns, LoRA, precision and gradient checkpointing. It throws `oasis::Error` if
  /// the run trains a custom model, a base model (`pretrain`) or a per-frame network (`network`).
  Velocity velocity = {};
  /// False in a step that updates only the losses' own parameters, such as a discriminator's (see
  /// `optimizer.critic_updates`). The model's outputs may then have no gradients, and a term may
  /// omit the loss values that train the model.
  bool updates_model = true;
  /// For each sample, the frame at which `video`, `hq` and `lq` begin. It is 0 unless
  /// `train.decoded_frames` picks a window.
  std::vector<std::int64_t> first_frame = {};
  std::vector<std::uint64_t> uids = {};  ///< each sample's `TrainingSample::uid`
  /// The model's adapter (oasis/model/adapter.h), or null. It is the instance in training, so a
  /// term can read the features that its hooks kept in this pass, and call its layers, with
  /// gradients. `velocity` runs `after_block` again, so read such features before calling it.
  model::Adapter* adapter = nullptr;
};

/// One summand of the loss.
struct LossValue {
  /// The name under which the unweighted value is logged, as `loss/NAME`. It consists of letters,
  /// digits and underscores, and must be unique among all terms.
  std::string name;
  at::Tensor value;  ///< 0-dimensional: a mean over the micro-batch
  /// With 0, the value is only logged. Otherwise, a value that is not zero and has no gradient in
  /// the run's first update of the model is an error.
  double weight = 1;
  /// If set, the value is backpropagated but left out of the logged total. This is for the loss of
  /// a helper network, such as a discriminator.
  bool auxiliary = false;
};

/// A part of the training loss.
class LossTerm {
 public:
  virtual ~LossTerm() = default;

  /// Computes the term's loss values for one micro-batch. Within a step, all ranks must return the
  /// same `LossValue::name`s. For a resumed run to be exact, the values may depend only on
  /// `inputs`, `trained()`, the buffers and LibTorch's default random generator.
  virtual std::vector<LossValue> forward(const LossInputs& inputs) const = 0;

  /// Returns this loss's own trainable parameters, such as a discriminator's: uniquely named leaf
  /// tensors on the training device that require gradients. The trainer optimizes them, averaging
  /// their gradients over ranks. It saves them in training checkpoints and
  /// `<output>/critic.safetensors`, but not in the final model. A step skips a parameter that gets
  /// no gradient on any rank, as PyTorch's optimizers do.
  ///
  /// Gradient clipping has two stages. The first clips the joint norm of all losses' parameter
  /// gradients. The second clips those and the model's gradients together. If the configuration
  /// sets `optimizer.critic_lr` or `optimizer.critic_updates`, the second stage clips only the
  /// model's gradients.
  virtual nn::NamedTensors trained() const { return {}; }

  /// Returns the tensors that `forward` changes without the optimizer, such as the statistics of
  /// batch normalisation or the vectors of spectral normalisation. They need unique names, keep
  /// their shapes and dtypes, and require no gradients. The trainer saves and restores them with
  /// `trained()`. After each step every rank gets rank 0's values, and a skipped step restores the
  /// earlier ones.
  virtual nn::NamedTensors buffers() const { return {}; }

  /// Returns buffers that may never change, such as those of a pretrained network. The trainer
  /// treats them like `buffers()`, but does not save those that still have their initial values.
  virtual nn::NamedTensors frozen_buffers() const { return {}; }

  /// Returns weights that never change, and that are not saved. Before the first step, the trainer
  /// copies them from rank 0 to the other ranks, as it does `trained()` and the buffers.
  virtual nn::NamedTensors frozen() const { return {}; }

  /// Called once on every rank, after the first step of this process that updates the model. An
  /// exception ends the run before that step is saved.
  virtual void after_first_update() const {}
};

using LossTerms = std::vector<std::shared_ptr<const LossTerm>>;

/// Returns a term without parameters that adds `weight * loss(inputs)` to the total. The unweighted
/// value is logged as `loss/NAME`.
std::shared_ptr<const LossTerm> make_loss_term(std::string name, double weight,
                                               std::function<at::Tensor(const LossInputs&)> loss);

}  // namespace oasis::train
