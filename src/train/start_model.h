#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "config/config_node.h"
#include "train/run/missing_files.h"
#include "train/train_config.h"

namespace oasis::train {

/// The model that the configuration key `start` names.
struct StartModel {
  std::filesystem::path path;  ///< a model folder, weight file or checkpoint; may not exist
  std::string entry;           ///< the catalogue name, if the model has yet to be downloaded
  bool known = false;          ///< whether `scale` is the model's scale, and not the default
  std::int64_t scale = 4;
};

/// Resolves the key `start` like `--model`, but downloads nothing. A resumed run gets its own copy
/// of the model. Throws `oasis::Error` (usage) if the configuration `root` cannot train the model.
StartModel find_start(const config::ConfigNode& root);

/// Whether there is a model folder or checkpoint at this path, and it has the VAE's encoder.
bool has_wan_encoder(const std::filesystem::path& model);

/// Whether the model folder or checkpoint has this weight file.
bool model_has(const std::filesystem::path& model, const char* name);

/// Resolves `start` for a custom model. A run with a checkpoint no longer needs it, and gets none.
std::optional<model::ModelFolder> find_custom_start(const config::ConfigNode& root);

/// Returns the description of `config.start`, an OASIS model, which may be a checkpoint.
model::ModelDescription describe_start(const TrainConfig& config);

/// Returns that description after `apply_network_settings`.
model::ModelDescription describe_start(const TrainConfig& config, const ModelRecipe& settings);

/// Whether the projector of the run's copy may have been fitted while that of `config.start` was
/// not, so that the two differ.
bool fits_projector_only_in_copy(const TrainConfig& config);

/// Returns the model that the key `start` names, even where `config.start` is the run's own copy.
std::filesystem::path original_start(const TrainConfig& config);

/// Describes a `config.start` that is not a model, with the command that would create it, if known.
MissingFile missing_start(const TrainConfig& config);

/// Rounds the crop size down to a multiple of the model's scale, and rejects a degradation file
/// with a different scale.
void apply_scale(const config::ConfigNode& root, TrainConfig& config);

}  // namespace oasis::train
