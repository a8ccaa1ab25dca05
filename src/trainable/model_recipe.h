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

/// Selects the weights that are trained. The others are frozen, and gradients pass through them.
enum class TrainedParts {
  dit,      ///< projector and DiT, as in the paper
  decoder,  ///< the light decoder on a fixed latent
  all,      ///< projector, DiT and light decoder
  adapter,  ///< only the adapter, which `dit` and `all` train too
};

inline bool trains_dit(TrainedParts parts) {
  return parts == TrainedParts::dit || parts == TrainedParts::all;
}
inline bool trains_decoder(TrainedParts parts) {
  return parts == TrainedParts::decoder || parts == TrainedParts::all;
}

/// The key `pretrain`, which selects the part of a base model that is trained on HQ clips alone.
enum class Pretraining {
  off,
  autoencoder,  ///< encoder and decoder, by reconstruction
  dit,          ///< the DiT, by flow matching on the frozen encoder's latents
  decoder,      ///< the decoder alone, by reconstruction from noisy latents
};

/// The section `lora`, which trains a LoRA instead of every weight of the transformer.
struct LoraOptions {
  std::int64_t rank = 32;
  double alpha = 32;  ///< the update is alpha / rank * B A
  /// The layers to adapt in each block, such as "self_attn.q"; empty means all ten.
  std::vector<std::string> targets;
};

/// Returns the names and shapes of `Lora::factors`, on the meta device, for a DiT with these
/// parameters.
nn::NamedTensors lora_layout(const nn::NamedTensors& dit, const LoraOptions& options);

/// The section `network`, which selects a per-frame network: convolutions with a PReLU each, and a
/// last convolution that predicts scale x scale residuals for each pixel, which are added to the
/// nearest-neighbour upscale. These sizes apply only if there is no start model.
struct NetworkConfig {
  std::int64_t channels = 48;  ///< the number of channels of each hidden layer
  std::int64_t layers = 8;     ///< the number of convolutions between the first and the last
};

/// The keys of a training configuration that define its model, and so the layout of its
/// checkpoints.
struct ModelRecipe {
  /// The model folder or weight file to start from; empty to train `network` from scratch.
  std::filesystem::path start;
  std::int64_t scale = 4;  ///< the model's upscaling factor
  /// The per-frame network to train. If it is not set, OASIS is trained.
  std::optional<NetworkConfig> network;
  /// One of `start` (the start model's head map), `all_global`, `all_intra`, `all_window`, or a
  /// file.
  std::string head_map;
  /// The fraction of heads that stay global, 0 to 1, with `head_map: start`. If the start model's
  /// map has another fraction, the heads are routed again. Without `rho`, an existing map is kept,
  /// and a new one is routed with 0.4.
  std::optional<double> rho;
  std::uint64_t seed = 0;
  int stage = 1;  ///< 1 or 2; gives each stage its own random draws
  /// "fp32" or "bf16". It may be "auto" until `training_precision` resolves it.
  std::string precision = "fp32";

  Pretraining pretrain = Pretraining::off;
  TrainedParts parts = TrainedParts::dit;
  std::optional<LoraOptions> lora;  ///< if not set, every weight of the transformer is trained
  bool projector_learns = true;     ///< whether the projector is trained with the transformer
  /// Replaces the projector with the Wan encoder, run on bicubic x4 frames (the paper's Table 3b).
  /// The start model's description can also enable this.
  bool encodes_lq = false;
  /// `projector_init: replace_encoder`: the run uses the projector, even if its start model encodes
  /// the LQ frames.
  bool replaces_encoder = false;
  /// These replace the start model's values. Without `sigma`, a `timestep` implies timestep / 1000.
  std::optional<double> timestep, sigma;
  /// The run's `ModelDescription::adapter`, with its defaults. Empty means that of the start model.
  std::string adapter;
  bool loads_ema = false;  ///< no key: load the weights that inference uses, not the raw ones
};

/// Reads the keys `encodes_lq`, `timestep` and `sigma`, and whether the encoder is replaced.
void read_network_settings(const config::ConfigNode& root, ModelRecipe& recipe);

/// Applies those settings to the description of the start model.
void apply_network_settings(const ModelRecipe& recipe, model::ModelDescription& about);

const config::Words<TrainedParts>& part_names();
const config::Words<Pretraining>& pretraining_names();
LoraOptions read_lora(const config::ConfigNode& node);
/// On entry, `scale` is the start model's scale or else the default. The key `scale` replaces it,
/// and must match if there is a start model.
NetworkConfig read_network(const config::ConfigNode& node, bool has_start, std::int64_t& scale);

/// Reads the recipe from a configuration that a run has saved. Paths stay as written, and no file
/// is read.
ModelRecipe read_saved_recipe(const config::ConfigNode& root);

/// Whether a `head_map` is a word such as `all_global`, and not a file.
bool is_named_head_map(const std::string& name);

/// Resolves `recipe.head_map` for a run in `output` that starts from the model `start`. The word
/// `start` becomes `all_global` for a trained model without a map, and `output/head_map.yaml` if
/// the run has to route the heads itself.
std::string resolve_head_map(const ModelRecipe& recipe, const model::ModelDescription& start,
                             const std::filesystem::path& output);

/// Sets the head map of the model description `about` to `name`, a keyword or a file. Throws
/// `oasis::Error` if the map does not fit the model. `folder` names the model in messages.
void set_head_map(model::ModelDescription& about, const std::string& name,
                  const std::filesystem::path& folder);

/// Where the latent loss gets its target.
enum class LatentTarget { none, encoder, projector };

class TrainableOasis;

/// These build the model of a recipe without and with `network`. `start` is the model at
/// `recipe.start`; its path is empty for a network that is trained from scratch.
std::unique_ptr<TrainableOasis> make_oasis(const ModelRecipe& recipe,
                                           const model::ModelFolder& start, c10::Device device,
                                           LatentTarget target);
std::unique_ptr<TrainableModel> make_compact(const ModelRecipe& recipe,
                                             const model::ModelFolder& start, c10::Device device);

}  // namespace oasis::train
