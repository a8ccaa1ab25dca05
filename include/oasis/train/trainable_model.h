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

/// The interface through which `Trainer` trains a model, and `cli::infer_main` and `cli::eval_main`
/// run it. A subclass implements `forward`, and its constructor lists the parameters to train in
/// `trained_`.
///
/// State that changes without the optimizer, such as the running statistics of batch normalisation,
/// must be listed in `buffers_`, or it is not saved.
class TrainableModel {
 public:
  struct Output {
    at::Tensor latent;  ///< the restored latent [B, C, n+1, h/2, w/2]; undefined if there is none
    at::Tensor video;   ///< [B, 3, F, 4h, 4w], nominally in [-1, 1], not clamped
  };

  virtual ~TrainableModel() = default;

  /// Upscales `lq`, which is `[B, 3, F, h, w]`, float32 in [-1, 1], on the model's device. The
  /// result must be differentiable with respect to the trained parameters; validation and inference
  /// disable gradients.
  ///
  /// Custom models can ignore `condition`. Only OASIS models with `train.condition_dropout` get it:
  /// a tensor `[B]`, 0 where the decoder must not see that sample's LQ frames.
  virtual Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) = 0;

  /// The result of `predict_for_loss`. If `output.video` is undefined, only the latent loss and
  /// custom loss terms can be used.
  struct Prediction {
    Output output;
    at::Tensor target_latent;  ///< the target of `output.latent`; defined if a loss needs it
  };

  /// The forward pass of a training step. Override it if the model also needs the HQ clip
  /// `[B, 3, F, 4h, 4w]`, for example to encode it as the target latent. `with_latent` is true if a
  /// loss of this step needs that latent. The default calls `forward(lq, condition)`.
  virtual Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                                      const at::Tensor& condition, bool with_latent);

  /// Called with true before the passes of a training step, and with false before any other use. A
  /// model with dropout or batch normalisation should pass the flag on to
  /// `torch::nn::Module::train`.
  virtual void set_training_mode(bool /*training*/) {}

  /// Internal: decodes a latent to frames for decoder distillation, which only built-in models
  /// support.
  virtual at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const;

  /// The ways of saving memory that the trainer asks a model to use.
  struct MemorySavings {
    bool checkpoint_dit = false;      ///< gradient checkpointing in the DiT
    bool checkpoint_decoder = false;  ///< gradient checkpointing in the decoder
    bool offload = false;             ///< offload to host RAM the tensors that a step does not need
  };

  /// Override it to support the memory-saving methods in `savings`. Called once, before the first
  /// step. A custom model is asked for gradient checkpointing only if `train.recompute` is `dit` or
  /// `all`; the default then only warns.
  virtual void apply_memory_savings(const MemorySavings& savings);

  /// Returns the rules by which inference cuts a video into clips for `forward`: the allowed frame
  /// counts, sizes and overlaps. If your model's factory loaded a `model::Network`, `defaults`
  /// holds the rules of the first such network. Otherwise `defaults` allows clips of 4n+1 frames
  /// whose sides are multiples of 4. The scale must stay 4.
  virtual model::ClipRules inference_rules(const model::ClipRules& defaults) const {
    return defaults;
  }

  /// Returns the peak memory of `forward` without gradients, in bytes, for an LQ clip of this size.
  /// Inference uses it to choose the size of tiles and chunks. Without a value, inference assumes
  /// 1.5 times the memory of the largest `model::Network` that `Extensions::model` loaded or, if it
  /// loaded none, 1 KiB per output pixel of the clip.
  virtual std::optional<std::int64_t> inference_bytes(std::int64_t /*frames*/,
                                                      std::int64_t /*height*/,
                                                      std::int64_t /*width*/) const {
    return {};
  }

  /// The trained parameters: leaf tensors on the model's device that require gradients, with unique
  /// names. The log shows one gradient norm per name prefix (up to the first dot).
  const nn::NamedTensors& trained() const { return trained_; }
  /// The frozen parameters. The trainer only counts them.
  const nn::NamedTensors& frozen() const { return frozen_; }
  /// The buffers: tensors of fixed shape, with unique names, that training passes update in place,
  /// such as batch-norm statistics. After each step, rank 0's buffers are copied to all ranks. A
  /// skipped step leaves them unchanged. Checkpoints and saved models store them in their own
  /// dtype.
  const nn::NamedTensors& stored_buffers() const { return buffers_; }

  /// Returns the full-precision initial values of trained parameters that were rounded on loading,
  /// for example to bf16. The keys are names from `trained()`. The optimizer's float32 master
  /// weights start from these values; for a parameter without an entry, they start from the
  /// parameter itself.
  virtual checkpoint::StateDict unrounded() const { return {}; }

  /// The name of the model that training began from, for the `provenance` argument of `save`.
  virtual std::string origin() const { return "a custom model"; }

  /// Creates `folder` and writes the model into it; called on rank 0. `master` holds the trained
  /// weights and `ema` their EMA, as float32 CPU tensors under the names of `trained()`. `ema` is
  /// empty if the run keeps no EMA. The default writes the two to `weights.safetensors` and
  /// `weights_ema.safetensors`, which inference loads.
  virtual void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
                    const checkpoint::StateDict& ema, const std::string& provenance) const;

 protected:
  nn::NamedTensors trained_;
  nn::NamedTensors frozen_;
  nn::NamedTensors buffers_;
};

}  // namespace oasis::train
