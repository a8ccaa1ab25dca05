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

/// Which weights learn; the others are frozen, and gradients pass through them.
enum class TrainedParts {
  dit,      ///< projector and DiT, as in the paper
  decoder,  ///< the light decoder on a fixed latent
  all,      ///< projector, DiT and light decoder
};

/// `pretrain:`, the part of a base model that is trained on HQ clips alone.
enum class Pretraining {
  off,
  autoencoder,  ///< encoder and decoder, by reconstruction
  dit,          ///< the DiT, by flow matching on the frozen encoder's latents
  decoder,      ///< the decoder alone, by reconstruction from noisy latents
};

/// `lora:`, instead of training every weight of the transformer.
struct LoraOptions {
  std::int64_t rank = 32;
  double alpha = 32;                 ///< the update is alpha / rank * B A
  std::vector<std::string> targets;  ///< layers of each block: "self_attn.q"; empty: all ten
};

/// `network:`, a network that sees each frame by itself: convolutions with a PReLU each, a last one
/// that makes scale x scale pixels of each, added to the repeated pixel. That of the start folder,
/// or, if there is none, a new one of these sizes.
struct NetworkConfig {
  std::int64_t channels = 48;  ///< of each convolution
  std::int64_t layers = 8;     ///< convolutions between the first and the last
};

/// The keys of a training configuration that define its model, and so the layout of its
/// checkpoints.
struct ModelRecipe {
  std::filesystem::path
      start;               ///< model folder or weight file to begin from; empty: a new `network`
  std::int64_t scale = 4;  ///< of that model
  /// None: OASIS is trained.
  std::optional<NetworkConfig> network;
  /// `start` (that of the start folder), `all_global`, `all_intra`, `all_window` or a file.
  std::string head_map;
  /// Share of the heads that stay global, 0 to 1, with `head_map: start`: a map with another share
  /// is left for one that is found anew. None: any that is there, else one with 0.4.
  std::optional<double> rho;
  std::uint64_t seed = 0;
  int stage = 1;                   ///< 1 or 2: sets the two stages' random draws apart
  std::string precision = "fp32";  ///< or "bf16"; "auto" until `training_precision` replaces it

  Pretraining pretrain = Pretraining::off;
  TrainedParts parts = TrainedParts::dit;
  std::optional<LoraOptions> lora;  ///< none: every weight of the transformer learns
  bool projector_learns = true;     ///< with the transformer
  /// The Wan encoder, on bicubic x4 frames, in the projector's place (Table 3b); also where the
  /// start folder says so.
  bool encodes_lq = false;
};

const config::Words<TrainedParts>& part_names();
const config::Words<Pretraining>& pretraining_names();
LoraOptions read_lora(const config::ConfigNode& node);
/// `scale`: that of `start`, or else the default, which the key replaces.
NetworkConfig read_network(const config::ConfigNode& node, bool has_start, std::int64_t& scale);

/// From a configuration that a run has saved. Paths stay as written, and no file is read.
ModelRecipe read_saved_recipe(const config::ConfigNode& root);

/// Whether a `head_map` is a word such as `all_global`, and not a file.
bool is_named_head_map(const std::string& name);

/// What `head_map` means for a run in `output` that starts from the model `start`. The word `start`
/// becomes `all_global` for a trained model without a map, and `output/head_map.yaml` if the run
/// has to route the heads itself.
std::string resolve_head_map(const ModelRecipe& recipe, const model::ModelDescription& start,
                             const std::filesystem::path& output);

/// Gives the model `about` the head map `name`, a word or a file. Throws `oasis::Error` if it does
/// not fit. `folder` names the model in messages.
void set_head_map(model::ModelDescription& about, const std::string& name,
                  const std::filesystem::path& folder);

/// Where the latent loss gets its target.
enum class LatentTarget { none, encoder, projector };

/// The OASIS model or per-frame network of a recipe without `pretrain`. `start` is the model at
/// `recipe.start`, and has no path for a new network.
std::unique_ptr<TrainableModel> make_upscaler(const ModelRecipe& recipe,
                                              const model::ModelFolder& start, c10::Device device,
                                              LatentTarget target);

}  // namespace oasis::train
