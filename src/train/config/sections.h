#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "train/run/missing_files.h"
#include "train/train_config.h"

namespace oasis::train {

// Readers of the sections of a training configuration. They throw `oasis::Error` (usage) for wrong
// values, but collect missing files, so that one message can name them all.

using Missing = std::vector<MissingFile>;

/// A number of frames of the form 4n+1.
void read_frames(const config::ConfigNode& node, const std::string& key, std::int64_t& frames);

/// The path under `key`. `use` describes it if it is missing.
std::filesystem::path existing(const config::ConfigNode& node, const std::string& key,
                               const char* use, Missing& missing);

/// `has_samples`: the program supplies its own.
DataConfig read_data(const config::ConfigNode& node, bool has_samples, Missing& missing);

std::string read_degradation(const config::ConfigNode& node);

/// `has_latent`: the model has one. `has_more`: the program adds its own terms.
LossConfig read_loss(const config::ConfigNode& node, bool has_latent, bool has_more,
                     Missing& missing);

AdamWOptions read_optimizer(const config::ConfigNode& node, std::int64_t steps);

}  // namespace oasis::train
