#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "model/oasis/network.h"
#include "trainable/lora.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// An OASIS model (projector, DiT and decoder) behind the trainer's `TrainableModel` interface.
class TrainableOasis final : public TrainableModel {
 public:
  /// Loads the model in `folder` to train its `parts`, with the DiT and the decoder cast to
  /// `precision`. `with_encoder` also loads the VAE encoder, for the latent loss's targets.
  /// `settings` overrides the model's own settings, such as its timestep. Throws `oasis::Error` if
  /// a file is missing or does not match the model.
  TrainableOasis(const model::ModelFolder& folder, TrainedParts parts, bool with_encoder,
                 c10::Device device, c10::ScalarType precision, const ModelRecipe& settings = {});

  /// Sets the attention pattern of each DiT head. `name` is "all_global", "all_intra",
  /// "all_window", "start" (keep the loaded model's head map) or the path of a head map file.
  /// Throws `oasis::Error` if the map does not fit the model.
  void use_head_map(const std::string& name);

  /// Upscales the low-quality clip `lq`, `[B, 3, 4n+1, h, w]`.
  Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) override;
  Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                              const at::Tensor& condition, bool with_latent) override;
  /// Maps the LQ clip to the latent that is the DiT's input (the paper's eq. 3).
  at::Tensor project(const at::Tensor& lq) const { return network_.project(lq); }
  /// Restores that latent in one diffusion step (the paper's eq. 4).
  at::Tensor one_step(const at::Tensor& z_l) { return network_.restore(z_l); }
  /// Returns the restored latent that the DiT predicts for the LQ clip.
  at::Tensor restore(const at::Tensor& lq) { return one_step(project(lq)); }
  /// Returns the model's adapter (a user-defined module of the network). The model must have one.
  model::Adapter& adapter() const { return *network_.adapter; }
  /// Returns the restored latent for `lq`, computed with `other` in place of the model's adapter.
  at::Tensor restore_with(const std::shared_ptr<model::Adapter>& other, const at::Tensor& lq);
  /// Returns the DiT's flow-matching velocity for `latent`, with one timestep per sample.
  at::Tensor velocity(const at::Tensor& latent, const at::Tensor& timesteps) const {
    return network_.dit->forward_per_sample(latent, timesteps, network_.prompt);
  }
  /// Returns the decoder as a `FramewiseDecoder`. Throws `std::bad_cast` if it has another type.
  const model::FramewiseDecoder& framewise_decoder() const {
    return dynamic_cast<const model::FramewiseDecoder&>(*network_.decoder);
  }
  /// Decodes the restored latent `z_h` to frames. A conditional decoder also sees the LQ clip `lq`.
  at::Tensor decode(const at::Tensor& z_h, const at::Tensor& lq,
                    const at::Tensor& condition = {}) const;
  at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const override {
    return decode(latent, lq);
  }

  void apply_memory_savings(const MemorySavings& savings) override;
  void set_training_mode(bool training) override;

  /// Turns gradient checkpointing on or off for the DiT and for the decoder.
  void set_recompute(bool dit, bool decoder);

  /// Freezes `part`: "projector", "dit" or "decoder". Call this before passing `trained()` to the
  /// optimizer.
  void freeze(const std::string& part);

  /// Freezes the DiT and adds a trainable LoRA to it, whose parameters are named "lora.blocks.0..."
  /// and so on. Call this before passing `trained()` to the optimizer.
  void add_lora(const LoraOptions& options, std::uint64_t seed);

  /// Encodes an HQ clip with the VAE encoder, without gradients. Returns the normalised mean of the
  /// posterior, which is the target of the latent loss (the paper's eq. 8).
  at::Tensor encode(const at::Tensor& hq) const;
  /// Returns the HQ clip's latent, the target of the latent loss, without gradients.
  at::Tensor target_latent(const at::Tensor& hq) const;
  /// Makes `target_latent` encode the HQ clip with the projector instead of the VAE encoder.
  void use_projected_target() { projected_target_ = true; }
  bool has_encoder() const { return network_.encoder != nullptr; }

  const model::ModelDescription& about() const { return network_.about; }
  checkpoint::StateDict unrounded() const override { return as_stored(trained_); }
  std::string origin() const override { return about().name; }

  /// Returns an inference network with a copy of the current weights, and any LoRA merged into
  /// them. The adapter and the VAE encoder are shared with this model instead of copied.
  model::Network copy_for_inference(const model::LoadOptions& options) const;

  /// If `on`, rounds the DiT and decoder weights in place to the precision in which they are saved,
  /// so that the outputs match the saved model's. Otherwise undoes the rounding of frozen weights;
  /// the caller must restore trained weights from the optimizer.
  void round_as_stored(bool on);

  /// Sets the `TrainingState::adapter_summaries` that `save` writes into the adapter's files.
  void set_adapter_summaries(std::map<std::string, std::string> summaries) {
    adapter_summaries_ = std::move(summaries);
  }
  void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override;

 private:
  void add_adapter(std::uint64_t seed, c10::Device device);
  void save_adapter(const std::filesystem::path& file, const checkpoint::StateDict& trained,
                    const std::string& kind) const;

  /// Returns the original values, from the start model's files, of the `parameters` that loading
  /// rounded to bf16.
  checkpoint::StateDict as_stored(const nn::NamedTensors& parameters) const;

  model::ModelFolder folder_;
  model::Network network_;
  bool latent_learns_;  ///< false if only the decoder is trained
  bool projected_target_ = false;
  std::unique_ptr<Lora> lora_;
  /// CPU copies of the frozen weights that `round_as_stored` has rounded, kept to restore them.
  checkpoint::StateDict exact_frozen_;
  /// The metadata to write into the saved DiT and LoRA files; see lora_record.h.
  checkpoint::SafetensorsMetadata dit_metadata_, lora_record_;
  std::map<std::string, std::string> adapter_summaries_;
};

}  // namespace oasis::train
