#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "train/run/missing_files.h"
#include "train/train_config.h"

namespace oasis::train {

// Readers of the sections of a training configuration. They throw `oasis::Error` (usage) for wrong
// values, but collect missing files, so that one message can name them all.

using Missing = std::vector<MissingFile>;

/// Reads a number of frames, which must have the form 4n+1.
void read_frames(const config::ConfigNode& node, const std::string& key, std::int64_t& frames);

/// Returns the path under `key`. If it does not exist, adds it to `missing`, described by `use`.
std::filesystem::path existing(const config::ConfigNode& node, const std::string& key,
                               const char* use, Missing& missing);

/// `has_samples` is true if the calling program supplies its own training samples.
DataConfig read_data(const config::ConfigNode& node, bool has_samples, Missing& missing);

std::string read_degradation(const config::ConfigNode& node, const std::filesystem::path& file);

/// `has_latent` is true if the model is OASIS or a part of it.
LossConfig read_loss(const config::ConfigNode& node, bool has_latent, const Supplied& supplied,
                     Missing& missing);

AdamWOptions read_optimizer(const config::ConfigNode& node, std::int64_t steps);

/// Returns nothing if the section is absent or off. The evaluator checks its names later.
std::optional<EvaluationConfig> read_evaluation(const config::ConfigNode& root, Missing& missing);

/// Passes the `custom:` section to the program's extensions, and refuses keys that they leave
/// unread.
ExtensionNeeds configure_extensions(const config::ConfigNode& root, const Supplied& supplied);

/// Passes the `custom:` section of a trained model to `configure`. Its keys may stay unread, since
/// some are only for training.
void configure_inference(const config::ConfigNode& root,
                         const std::function<ExtensionNeeds(const CustomSettings&)>& configure);

/// Sets the run's adapter from the section `adapter:` and the start model, which must exist.
void configure_adapter(const config::ConfigNode& root, TrainConfig& config);
/// Returns "KEY: BEFORE -> NOW; ..." for the settings of the start model's adapter that the run
/// changes, or an empty string.
std::string adapter_changes_since_start(const TrainConfig& config);

inline constexpr const char* kAdapterAdvice =
    "To add layers to OASIS and keep its keys, use an adapter (docs/library.md)";

/// Refuses the keys that choose or change a built-in model, and names them all. Those that are set
/// to off are removed from `root` instead, as is such a `start`.
void refuse_keys_of_oasis(const config::ConfigNode& root);

/// The names under which oasis-models installs the weights of LPIPS.
struct LpipsFiles {
  const char* trunk;
  const char* linear;
};
inline constexpr LpipsFiles kVggFiles{"vgg16-397923af.pth", "LPIPS_v0.1_vgg-a78928a0.pth"};
inline constexpr LpipsFiles kAlexFiles{"alexnet-owt-7be5be79.pth", "LPIPS_v0.1_alex-df73285e.pth"};

/// Throws `oasis::Error` with advice if the configuration has keys of other trainers. Call it only
/// after reading has failed, because it marks all keys as known.
void explain_foreign_keys(const config::ConfigNode& root);

}  // namespace oasis::train
