#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "config/config_node.h"
#include "train/run/missing_files.h"
#include "train/train_config.h"

namespace oasis::train {

/// What the key `start` names.
struct StartModel {
  std::filesystem::path path;  ///< a model folder, weight file or checkpoint; may not exist
  std::string entry;           ///< of the catalogue, if it has yet to be downloaded
  bool known = false;          ///< `scale` is the model's own
  std::int64_t scale = 4;
};

/// Resolves it as `--model` does, but downloads nothing. A run that is resumed gets its own copy.
/// `oasis::Error` (usage) for a model that the configuration `root` cannot train.
StartModel find_start(const config::ConfigNode& root);

/// Whether there is a model folder or checkpoint at this path, and it has the VAE's encoder.
bool has_wan_encoder(const std::filesystem::path& model);

/// Returns the description of `config.start`, an OASIS model, which may be a checkpoint.
model::ModelDescription describe_start(const TrainConfig& config);

/// Returns the model that the key `start` names, even where `config.start` is the run's own copy.
std::filesystem::path original_start(const TrainConfig& config);

/// Says what makes `config.start`, which is not a model.
MissingFile missing_start(const TrainConfig& config);

/// Refuses a degradation file that states another scale, and fits the crop to whole LQ pixels.
void apply_scale(const config::ConfigNode& root, TrainConfig& config);

}  // namespace oasis::train
