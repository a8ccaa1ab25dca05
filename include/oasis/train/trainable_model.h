#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::train {

/// A model as `Trainer` sees it. A subclass implements `forward` and lists its parameters in
/// `trained_` when it is constructed.
///
/// Checkpoints hold the trained parameters and nothing else of the model, so state that changes in
/// another way, such as the running statistics of batch normalisation, is neither resumed nor
/// shared between ranks.
class TrainableModel {
 public:
  struct Output {
    at::Tensor latent;  ///< z_H [B, C, n+1, h/2, w/2]; undefined if there is none
    at::Tensor video;   ///< [B, 3, F, 4h, 4w], nominally in [-1, 1], not clamped
  };

  virtual ~TrainableModel() = default;

  /// lq `[B, 3, F, h, w]`, float32 in [-1, 1] on the model's device. Differentiable with respect to
  /// the trained parameters; validation calls it with gradients disabled. `condition` is defined
  /// only for OASIS with `train.condition_dropout`: `[B]`, 0 where a sample's decoder must not see
  /// its LQ frames.
  virtual Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) = 0;

  /// What the losses of a training step compare. Without `output.video`, only the latent loss and
  /// custom terms apply.
  struct Prediction {
    Output output;
    at::Tensor target_latent;  ///< of `output.latent`; defined if `with_latent` was set
  };

  /// The forward pass of a training step, for models that also need the HQ clip
  /// `[B, 3, F, 4h, 4w]`. `with_latent`: `loss.latent` is on. By default `forward(lq, condition)`.
  virtual Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                                      const at::Tensor& condition, bool with_latent);

  /// Internal: the frames of a latent, for `distil`, which only built-in models support.
  virtual at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const;

  /// What the memory plan asks of a model.
  struct MemorySavings {
    bool checkpoint_dit = false;      ///< gradient checkpointing
    bool checkpoint_decoder = false;  ///< likewise
    bool offload = false;             ///< keep in host RAM what a step can do without
  };

  /// Called once before the first step. By default does nothing.
  virtual void apply_memory_savings(const MemorySavings& /*savings*/) {}

  /// What learns: leaf tensors on the model's device that require gradients, with unique names. The
  /// log has a gradient norm for each name up to its first dot.
  const nn::NamedTensors& trained() const { return trained_; }
  /// The other parameters; only counted.
  const nn::NamedTensors& frozen() const { return frozen_; }

  /// The initial values of trained parameters that were rounded when they were loaded, by the names
  /// of `trained()`: the optimizer's float32 master weights start from these. Others start from the
  /// parameter.
  virtual checkpoint::StateDict unrounded() const { return {}; }

  /// The name of the model that training began from, for `provenance`.
  virtual std::string origin() const { return "a custom model"; }

  /// Creates `folder` and writes the model into it; called on rank 0. `master` and `ema` are
  /// float32 CPU tensors by the names of `trained()`; `ema` is empty if none is kept. By default
  /// they become `weights.safetensors` and `weights_ema.safetensors`.
  virtual void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
                    const checkpoint::StateDict& ema, const std::string& provenance) const;

 protected:
  nn::NamedTensors trained_;
  nn::NamedTensors frozen_;
};

}  // namespace oasis::train
