#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "model/oasis/network.h"
#include "trainable/lora.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// OASIS as training sees it.
class TrainableOasis final : public TrainableModel {
 public:
  /// Loads a model folder. `with_encoder`: also `vae_encoder.safetensors`, the source of latent
  /// targets. Weights of DiT and decoder take `precision`; the optimizer keeps their float32
  /// masters. `settings` is passed to `apply_network_settings`. `oasis::Error` names what is
  /// missing or does not fit.
  TrainableOasis(const model::ModelFolder& folder, TrainedParts parts, bool with_encoder,
                 c10::Device device, c10::ScalarType precision, const ModelRecipe& settings = {});

  /// The kinds of the heads: "all_global", "all_intra", "all_window", "start" or a file.
  /// `oasis::Error` if it does not fit.
  void use_head_map(const std::string& name);

  /// lq `[B, 3, 4n+1, h, w]`.
  Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) override;
  Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                              const at::Tensor& condition, bool with_latent) override {
    return training_pass(lq, hq, condition, {true, with_latent}).first;
  }
  /// The optional results of a pass. The others stay undefined.
  struct PassResults {
    bool video;
    bool target_latent;
  };
  /// The forward pass of a training step. It also returns z_L.
  std::pair<Prediction, at::Tensor> training_pass(const at::Tensor& lq, const at::Tensor& hq,
                                                  const at::Tensor& condition, PassResults with);
  /// Its parts: z_L (eq. 3), z_H, and the frames of z_H; lq is what the conditional decoder also
  /// sees.
  at::Tensor project(const at::Tensor& lq) const { return network_.project(lq); }
  at::Tensor restore(const at::Tensor& lq) { return latents(lq).second; }
  /// Returns z_L and z_H.
  std::pair<at::Tensor, at::Tensor> latents(const at::Tensor& lq);
  /// The model must have an adapter. `restore_with` runs another one in its place.
  model::Adapter& adapter() const { return *network_.adapter; }
  at::Tensor restore_with(const std::shared_ptr<model::Adapter>& other, const at::Tensor& lq);
  /// Implements `LossInputs::velocity`.
  at::Tensor velocity(const at::Tensor& latent, const at::Tensor& timesteps) const {
    return network_.dit->forward_per_sample(latent, timesteps, network_.prompt);
  }
  /// The model's decoder must be of this kind.
  const model::FramewiseDecoder& framewise_decoder() const {
    return dynamic_cast<const model::FramewiseDecoder&>(*network_.decoder);
  }
  at::Tensor decode(const at::Tensor& z_h, const at::Tensor& lq,
                    const at::Tensor& condition = {}) const;
  at::Tensor decode_latent(const at::Tensor& latent, const at::Tensor& lq) const override {
    return decode(latent, lq);
  }

  void apply_memory_savings(const MemorySavings& savings) override;
  void set_training_mode(bool training) override;

  /// What is computed again in the backward pass instead of being kept: `WanDit::set_recompute` and
  /// `Decoder::set_recompute`.
  void set_recompute(bool dit, bool decoder);

  /// "projector", "dit" or "decoder" no longer learns. To be called before `trained()` is handed
  /// on.
  void freeze(const std::string& part);

  /// Freezes the transformer; low-rank factors beside its weights learn in their place, as
  /// "lora.blocks.0...". To be called before `trained()` is handed on.
  void add_lora(const LoraOptions& options, std::uint64_t seed);

  /// The latent of an HQ clip (eq. 8's target), without gradients: the encoder's normalised mean.
  at::Tensor encode(const at::Tensor& hq) const;
  /// Returns the target of the latent loss, from the encoder or the projector, without gradients.
  at::Tensor target_latent(const at::Tensor& hq) const;
  /// From now on eq. 8's target is the projector's latent (`Projector::project_full_size`).
  void use_projected_target() { projected_target_ = true; }
  bool has_encoder() const { return network_.encoder != nullptr; }

  const model::ModelDescription& about() const { return network_.about; }
  checkpoint::StateDict unrounded() const override { return as_stored(trained_); }
  std::string origin() const override { return about().name; }

  /// Returns a copy of the present weights for inference, with any LoRA merged. The copy runs this
  /// model's own adapter and encoder.
  model::Network copy_for_inference(const model::LoadOptions& options) const;

  /// Implements `ModelInTraining::round_as_stored`.
  void round_as_stored(bool on);

  void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override;

 private:
  void add_adapter(std::uint64_t seed, c10::Device device);
  void save_adapter(const std::filesystem::path& file, const checkpoint::StateDict& trained) const;

  /// The values in the start folder of those `parameters` that were rounded to bf16 on loading.
  checkpoint::StateDict as_stored(const nn::NamedTensors& parameters) const;

  model::ModelFolder folder_;
  model::Network network_;
  bool latent_learns_;  ///< false if only the decoder is trained
  bool projected_target_ = false;
  std::unique_ptr<Lora> lora_;
  checkpoint::StateDict exact_frozen_;  ///< on the CPU, while `round_as_stored` has changed them
  checkpoint::SafetensorsMetadata dit_metadata_, lora_record_;  ///< see lora_record.h
};

}  // namespace oasis::train
