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

// Readers of the sections of a training configuration. They record each value, throw `oasis::Error`
// (usage) for wrong ones, and open no file, so they also read the configurations of stored runs.
// The `find_` functions then collect the missing files, so that one message can name them all.

using Missing = std::vector<MissingFile>;

/// Reads a number of frames, which must have the form 4n+1.
void read_frames(const config::ConfigNode& node, const std::string& key, std::int64_t& frames);

/// Returns `path`, or the bundled sample of that name. If it does not exist, adds it to `missing`,
/// described by `use`.
std::filesystem::path existing(const std::filesystem::path& path, const char* use,
                               Missing& missing);

/// Reads the `data:` section. `has_samples` is true if the user's program supplies the samples.
DataConfig read_data(const config::ConfigNode& node, bool has_samples);
void find_data(const config::ConfigNode& node, bool has_samples, DataConfig& data,
               Missing& missing);

/// Reads the `loss:` section, including the keys of `kind`.
LossConfig read_loss(const config::ConfigNode& node, RunKind& kind, const Supplied& supplied);
void find_loss_weights(LossConfig& loss, Missing& missing);
/// Reads the keys of `loss:` that only an OASIS model, or a part of one, has.
void read_latent_losses(const config::ConfigNode& node, LossConfig& loss);

/// Reads the `sharpen:` section.
void read_target_sharpening(const config::ConfigNode& root, TrainConfig& config);
/// Reads the keys that replace HQ as the target, unless the user's program supplies the samples.
void read_teacher_or_sharpening(const config::ConfigNode& root, TrainConfig& config);
/// Throws unless `data.frames` has the form 4n+1, which a latent needs.
void require_latent_frames(const config::ConfigNode& root, TrainConfig& config);
/// Throws if `optimizer.muon` is set.
void refuse_muon(const config::ConfigNode& root, const TrainConfig& config);

AdamWOptions read_optimizer(const config::ConfigNode& node, std::int64_t steps);

/// Reads the `evaluation:` section, or returns nothing if it is absent or off. Metric and protocol
/// names are checked later, by `evaluation_options`.
std::optional<EvaluationConfig> read_evaluation(const config::ConfigNode& root);

/// Calls the user's `Extensions::configure` with the `custom:` section, and returns the needs that
/// it declares. Throws if the section has a key that the callback did not read.
ExtensionNeeds configure_extensions(const config::ConfigNode& root, const Supplied& supplied,
                                    std::uint64_t seed);

/// Calls `configure` with the `custom:` section outside of training, as for a trained model. Keys
/// that the callback does not read are allowed here, since some matter only for training.
void configure_inference(const config::ConfigNode& root,
                         const std::function<ExtensionNeeds(const CustomSettings&)>& configure);

/// Converts `ModelRecipe::adapter` to the keys of the section `adapter:`.
config::Settings adapter_settings(const std::string& adapter);
bool start_has_adapter(const TrainConfig& config);
/// Builds the run's adapter (a user's layers added to an OASIS model) from the `adapter:` section
/// or from the start model's stored adapter, and records it in `config`. The start model must
/// exist.
void configure_adapter(const config::ConfigNode& root, TrainConfig& config);
/// Lists the adapter settings that differ between the start model and this run, as "KEY: BEFORE ->
/// NOW; ...". Returns an empty string if none differs.
std::string adapter_changes_since_start(const TrainConfig& config);

/// The names under which oasis-models installs the weights of LPIPS.
struct LpipsFiles {
  const char* trunk;
  const char* linear;
};
inline constexpr LpipsFiles kVggFiles{"vgg16-397923af.pth", "LPIPS_v0.1_vgg-a78928a0.pth"};
inline constexpr LpipsFiles kAlexFiles{"alexnet-owt-7be5be79.pth", "LPIPS_v0.1_alex-df73285e.pth"};

/// Throws `oasis::Error` with advice if the configuration has keys of other training frameworks,
/// such as BasicSR's `network_g`. Call it only after parsing has failed: it marks all keys as read,
/// which disables the check for unknown keys.
void explain_foreign_keys(const config::ConfigNode& root);

}  // namespace oasis::train
