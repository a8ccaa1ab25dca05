#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/model/clip_model.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::train {

/// A model as `Trainer`, `cli::infer_main` and `cli::eval_main` see it. A subclass implements
/// `forward` and lists its parameters in `trained_` when it is constructed.
///
/// State that changes without the optimizer, such as the running statistics of batch
/// normalisation, must be listed in `buffers_`, or it is lost.
class TrainableModel {
 public:
  struct Output {
    at::Tensor latent;  ///< z_H [B, C, n+1, h/2, w/2]; undefined if there is none
    at::Tensor video;   ///< [B, 3, F, 4h, 4w], nominally in [-1, 1], not clamped
  };

  virtual ~TrainableModel() = default;

  /// lq `[B, 3, F, h, w]`, float32 in [-1, 1] on the model's device. Differentiable with respect to
  /// the trained parameters; validation and inference call it with gradients disabled.
  /// `condition` is defined only for OASIS with `train.condition_dropout`: `[B]`, 0 where a
  /// sample's decoder must not see its LQ frames.
  virtual Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) = 0;

  /// The tensors that the losses of a training step compare. Without `output.video`, only the
  /// latent loss and custom terms apply.
  struct Prediction {
    Output output;
    at::Tensor target_latent;  ///< the target of `output.latent`; defined if `with_latent` was set
  };

  /// The forward pass of a training step, for models that also need the HQ clip
  /// `[B, 3, F, 4h, 4w]`. `with_latent` is true if a loss of this step needs the target latent.
  /// By default it calls `forward(lq, condition)`.
  virtual Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                                      const at::Tensor& condition, bool with_latent);

  /// Called with true before the passes of a training step, and with false before any other use.
  /// A model with dropout or batch normalisation passes it on to `torch::nn::Module::train`.
  virtual void set_training_mode(bool /*training*/) {}

  /// Internal: decodes a latent to frames for `distil`, which only built-in models support.
  virtual at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const;

  /// The memory savings that the trainer's plan requests from a model.
  struct MemorySavings {
    bool checkpoint_dit = false;      ///< gradient checkpointing in the DiT
    bool checkpoint_decoder = false;  ///< gradient checkpointing in the decoder
    bool offload = false;             ///< offload to host RAM the tensors that a step does not need
  };

  /// Called once before the first step. A custom model gets checkpointing only from
  /// `train.recompute: dit` or `all`. By default it warns that such a request is ignored.
  virtual void apply_memory_savings(const MemorySavings& savings);

  /// How inference cuts a video into clips for `forward`: their frames, sizes and overlaps.
  /// `defaults` are the rules of the first `model::Network` that the factory loaded, or else clips
  /// of 4n+1 frames whose sides are multiples of 4. The scale must stay 4.
  virtual model::ClipRules inference_rules(const model::ClipRules& defaults) const {
    return defaults;
  }

  /// The peak memory of `forward` without gradients, in bytes, as `model::ClipModel::peak_bytes`.
  /// Inference chooses tiles and chunks by it. The default is 1.5 times the need of the networks
  /// that the factory loaded, or else 1 KiB for each output pixel of the clip.
  virtual std::optional<std::int64_t> inference_bytes(std::int64_t /*frames*/,
                                                      std::int64_t /*height*/,
                                                      std::int64_t /*width*/) const {
    return {};
  }

  /// The trained parameters: leaf tensors on the model's device that require gradients, with unique
  /// names. The log has one gradient norm for each name prefix up to the first dot.
  const nn::NamedTensors& trained() const { return trained_; }
  /// The frozen parameters. The trainer only counts them.
  const nn::NamedTensors& frozen() const { return frozen_; }
  /// Tensors of fixed shape, with unique names, that training passes update in place. After each
  /// step all ranks get those of rank 0, and a skipped step leaves them unchanged. Checkpoints and
  /// results store them in their own dtype.
  const nn::NamedTensors& stored_buffers() const { return buffers_; }

  /// The full-precision initial values of trained parameters that were rounded on loading, keyed by
  /// the names in `trained()`. The optimizer's float32 master weights start from these values, or
  /// from the parameter itself if it has no entry.
  virtual checkpoint::StateDict unrounded() const { return {}; }

  /// The name of the model that training began from, for `provenance`.
  virtual std::string origin() const { return "a custom model"; }

  /// Creates `folder` and writes the model into it; called on rank 0. `master` and `ema` are
  /// float32 CPU tensors by the names of `trained()`; `ema` is empty if none is kept. By default
  /// they become `weights.safetensors` and `weights_ema.safetensors`, which inference loads.
  virtual void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
                    const checkpoint::StateDict& ema, const std::string& provenance) const;

 protected:
  nn::NamedTensors trained_;
  nn::NamedTensors frozen_;
  nn::NamedTensors buffers_;
};

}  // namespace oasis::train
