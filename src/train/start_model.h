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
  bool known = false;  ///< false if the model was not found, so that `scale` is only the default
  std::int64_t scale = 4;
};

/// Finds the model that the key `start` names, as `--model` would, but downloads nothing. For a
/// resumed run, returns the copy of the start model that the run keeps. Sets `config.start` and
/// `config.scale`. Throws `oasis::Error` (usage) unless it is an OASIS model, or a per-frame
/// network with `allows_per_frame`.
StartModel find_start(const config::ConfigNode& root, TrainConfig& config,
                      bool allows_per_frame = false);

/// Whether there is a model folder or checkpoint at this path, and it has the VAE's encoder.
bool has_wan_encoder(const std::filesystem::path& model);

/// Whether the model folder or checkpoint has this weight file.
bool model_has(const std::filesystem::path& model, const char* name);

/// Reads the architecture and settings of the OASIS model from which the run starts. `config.start`
/// may be a model folder or a training checkpoint.
model::ModelDescription describe_start(const TrainConfig& config);

/// Reads the architecture and settings of the start model `config.start`, and applies the run's
/// overrides in `settings`, such as the timestep.
model::ModelDescription describe_start(const TrainConfig& config, const ModelRecipe& settings);

/// Whether fitting the LQ projector changes only the run's copy of the start model, and not the
/// original at `config.start`.
bool fits_projector_only_in_copy(const TrainConfig& config);

/// Returns the path of the original model that the key `start` names, never the run's copy of it.
std::filesystem::path original_start(const TrainConfig& config);

/// Returns the details for the error message when `config.start` is not a model, including the
/// command that would create the model, if one is known.
MissingFile missing_start(const TrainConfig& config);

/// Rounds the crop size down to a multiple of the model's scale, and rejects a degradation file
/// with a different scale.
void apply_scale(const config::ConfigNode& root, TrainConfig& config);

}  // namespace oasis::train
