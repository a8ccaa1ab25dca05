#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "model/oasis/model_description.h"
#include "oasis/train/trainable_model.h"

namespace oasis::train {

/// The fraction of heads that keep global attention, if routing is given no other.
inline constexpr double kDefaultRho = 0.4;

/// Selects the weights that are trained. The others are frozen, and gradients pass through them.
enum class TrainedParts {
  dit,      ///< projector and DiT, as in the paper
  decoder,  ///< only the lightweight decoder; projector and DiT are frozen
  all,      ///< projector, DiT and lightweight decoder
  adapter,  ///< only the adapter (a user-defined module); `dit` and `all` also train it
};

inline bool trains_dit(TrainedParts parts) {
  return parts == TrainedParts::dit || parts == TrainedParts::all;
}
inline bool trains_decoder(TrainedParts parts) {
  return parts == TrainedParts::decoder || parts == TrainedParts::all;
}

/// The values of the configuration key `pretrain`. It selects the part of a base model to pretrain
/// on high-quality clips alone, before any super-resolution training.
enum class Pretraining {
  off,
  autoencoder,  ///< encoder and decoder, by reconstruction
  dit,          ///< the DiT, by flow matching on the frozen encoder's latents
  decoder,      ///< the decoder alone, by reconstruction from noisy latents
};

/// The `lora` section of a training configuration. With it, a LoRA is trained instead of the DiT's
/// own weights.
struct LoraOptions {
  std::int64_t rank = 32;
  double alpha = 32;  ///< the update is alpha / rank * B A
  /// The linear layers of each DiT block that get a LoRA, such as "self_attn.q". Empty means all.
  std::vector<std::string> targets;
};

/// Returns the names and shapes of the LoRA's A and B matrices (`Lora::factors`) for a DiT with the
/// parameters `dit`. The tensors are on the meta device.
nn::NamedTensors lora_layout(const nn::NamedTensors& dit, const LoraOptions& options);

/// The `network` section of a training configuration, which trains a per-frame CNN instead of an
/// OASIS model. The CNN is a stack of convolutions with a PReLU each. Its last convolution predicts
/// scale x scale residuals for each pixel, which are added to the nearest-neighbour upscale. The
/// sizes here apply only to training from scratch.
struct NetworkConfig {
  std::int64_t channels = 48;  ///< the number of channels of each hidden layer
  std::int64_t layers = 8;     ///< the number of convolutions between the first and the last
};

/// The settings of a training configuration that define the model, and so which tensors its
/// checkpoints hold.
struct ModelRecipe {
  /// The model folder or weight file to start from; empty to train a per-frame network from
  /// scratch.
  std::filesystem::path start;
  std::int64_t scale = 4;  ///< the model's upscaling factor
  /// Selects the head map, which assigns an attention pattern to each head of the DiT. It is
  /// `start` (the start model's map), `all_global`, `all_intra`, `all_window`, or the path of a
  /// file.
  std::string head_map;
  /// The fraction of attention heads that keep global attention, 0 to 1; used only with `head_map:
  /// start`. If it differs from the start model's fraction, each head's attention pattern is chosen
  /// again. If unset, the start model keeps its head map; an untrained one without a map gets 0.4.
  std::optional<double> rho;
  std::uint64_t seed = 0;
  int stage = 1;  ///< the training stage, 1 or 2; each stage draws different random numbers
  /// "fp32" or "bf16". It may be "auto" until `training_precision` resolves it.
  std::string precision = "fp32";

  TrainedParts parts = TrainedParts::dit;
  std::optional<LoraOptions> lora;  ///< if not set, every weight of the transformer is trained
  bool projector_learns = true;     ///< whether the projector is trained with the transformer
  /// If true, the LQ frames are upscaled x4 and encoded by Wan's VAE encoder instead of by the
  /// projector (the paper's Table 3b). The start model's model.yaml can also enable this.
  bool encodes_lq = false;
  /// If true, the projector maps LQ frames to latents, even if the start model uses the VAE encoder
  /// for that. Set by `projector_init: replace_encoder`.
  bool replaces_encoder = false;
  /// Overrides for the start model's diffusion timestep (0 to 1000) and noise level sigma (0 to 1).
  /// If only `timestep` is set, sigma is timestep / 1000.
  std::optional<double> timestep, sigma;
  /// The name and settings of the adapter (a user-defined module of the network), as one line of
  /// YAML with the defaults filled in. If it is empty, the start model's adapter is kept.
  std::string adapter;
  /// If true, loads the start model's EMA weights, where it has them, instead of its raw weights.
  /// Only code sets this; there is no configuration key.
  bool loads_ema = false;
};

/// Reads the keys that define an OASIS model, apart from `start` and `adapter`. Returns whether
/// `projector_init` asks to fit the projector.
bool read_oasis_recipe(const config::ConfigNode& root, ModelRecipe& recipe);

/// Records the values that the keys `timestep`, `sigma`, `encodes_lq` and `rho` have in use, since
/// the model `start` supplies their defaults.
void record_inherited_values(const ModelRecipe& recipe, model::ModelDescription start,
                             config::Settings& settings);

/// Overrides `encodes_lq`, `timestep`, `sigma` and `adapter` in `about`, the start model's
/// description, with the values that `recipe` sets.
void apply_network_settings(const ModelRecipe& recipe, model::ModelDescription& about);

/// Reads the keys `stage` and `seed`.
void read_stage_and_seed(const config::ConfigNode& root, ModelRecipe& recipe);
Pretraining read_pretraining(const config::ConfigNode& root);
/// Reads the `network` section (the per-frame CNN), and stores its key `scale` in `recipe`.
NetworkConfig read_network(const config::ConfigNode& node, bool has_start, ModelRecipe& recipe);

/// Whether a value of the `head_map` setting is a keyword, such as `all_global`, rather than a
/// file's path.
bool is_named_head_map(const std::string& name);

/// Returns the head map (each attention head's pattern) for a run, as a keyword or a path. This is
/// `recipe.head_map`, except that "start" (use the start model's map) is replaced:
/// - by "all_global", if there is no map and no `rho`, and the start model is trained or only the
///   decoder will be;
/// - otherwise by `output`/head_map.yaml, which the run must compute, if the map is missing or has
///   another `rho`.
std::string resolve_head_map(const ModelRecipe& recipe, const model::ModelDescription& start,
                             const std::filesystem::path& output);

/// Sets the head map of the model description `about` to `name`, a keyword or a file. Throws
/// `oasis::Error` if the map does not fit the model. `folder` names the model in messages.
void set_head_map(model::ModelDescription& about, const std::string& name,
                  const std::filesystem::path& folder);

/// Selects the module that encodes the HQ clip into the target of the latent loss.
enum class LatentTarget { none, encoder, projector };

class TrainableOasis;

/// Builds the OASIS model of a recipe. `start` is the opened model at `recipe.start`.
std::unique_ptr<TrainableOasis> make_oasis(const ModelRecipe& recipe,
                                           const model::ModelFolder& start, c10::Device device,
                                           LatentTarget target);

}  // namespace oasis::train
