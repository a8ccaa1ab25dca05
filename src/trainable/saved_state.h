#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "checkpoint/state_dict.h"
#include "oasis/core/error.h"
#include "trainable/run_facts.h"
#include "trainable/run_origin.h"

namespace oasis::train {

/// The name prefix of the model's buffers in a checkpoint. They are stored in rank 0's shard.
inline constexpr const char* kBufferPrefix = "buffer.";

/// Returns the label that identifies a degradation pipeline in stored data: "NAME" if it has the
/// default parameters of release 0.5.0, and otherwise "NAME (values HASH)".
std::string degradation_label(const DegradationRecord& degradation);

/// Records what a training run consists of beyond its configuration, since a user's program can add
/// its own model or losses. Resuming checks that these are unchanged.
struct RunComposition {
  /// The names and shapes of the trained parameters, in the order of the optimizer state.
  std::vector<std::pair<std::string, std::vector<std::int64_t>>> parameters;
  /// The names of the extensions that the user's program supplied, such as "model".
  std::set<std::string> extensions;
  /// The names of the loss terms that custom losses last returned, under "model_step" for steps
  /// that update the model, and "critic_step" for steps that do not.
  std::map<std::string, std::set<std::string>> loss_values;
  /// The paths and hashes of the other models that a custom model loaded when it was built.
  std::string bases = {};
};

/// The state of a run: everything that is needed to resume it, except the frozen weights.
struct TrainingState {
  std::int64_t step = 0;     ///< optimizer steps done or skipped
  std::int64_t skipped = 0;  ///< the steps that were skipped for a non-finite gradient
  double best_score = -1e9;  ///< read only by `derive_validation`, and not written
  /// The best median training PSNR gain over bicubic so far, in dB. `RunHealth` uses it to detect
  /// divergence.
  double best_gain = -1e9;
  double seconds = 0;  ///< the training time so far
  std::string config;  ///< the configuration as text
  /// The optimizer state, with one shard per rank of the run that saved it.
  std::vector<checkpoint::StateDict> shards;
  std::string precision = "bf16";  ///< the run's compute precision
  std::string layout = "auto";     ///< the folder layout of the run's dataset
  /// The `data::kClipRules` of the release that saved the checkpoint.
  int reading = 1;
  /// Whether clips that look like validation clips stay out of training, as in runs of 0.2.0.
  bool holds_out_look_alikes = false;
  std::string best_metric = "psnr";  ///< the metric that selects `best/`
  RunOrigin origin = {};
  /// How upscaled outputs identify this checkpoint: by its stored checksums if true, otherwise by
  /// the hashes of the model files rebuilt from it. False for checkpoints of releases up to 0.3.0,
  /// so that their earlier outputs still match.
  bool known_by_checksums = true;
  DegradationRecord degradation = {};
  /// The degradation's YAML file with its bases merged in, or empty if the run applies none.
  std::string degradation_settings = {};
  /// The validation scores. Missing in checkpoints of releases up to 0.6.0.
  std::optional<ValidationRecord> validation = {};
  /// The trained parameters and custom extensions. Missing in checkpoints of releases up to 0.8.0.
  std::optional<RunComposition> composition = {};
  /// The name and settings of the model's adapter, if it has one; see `ModelRecipe::adapter`.
  std::string adapter = {};
  /// The test clips that the run leaves out of training, by their `data::name_in_dataset`, each
  /// with the number of steps that the run had taken before it did so.
  std::map<std::string, std::int64_t> held_out = {};
  /// The value in use of each configuration key. Empty in checkpoints of releases up to 0.15.0.
  std::map<std::string, std::string> settings = {};
  std::string training_set = {};  ///< see `DataConfig::identity`
  bool astray = false;            ///< whether the run seemed to be diverging; see `RunHealth`
  /// The `model::AdapterSummary::text` of the adapter with its "master" and with its "ema" weights.
  /// Empty in checkpoints of releases up to 0.16.0, and for an adapter that gives none.
  std::map<std::string, std::string> adapter_summaries = {};
};

/// Thrown if a checkpoint, or a part of it, is corrupt.
struct Damaged : Error {
  explicit Damaged(const std::string& message) : Error(ExitCode::unreadable_input, message) {}
};

/// Returns the name of a checkpoint's folder, such as "step-00001200".
std::string checkpoint_name(std::int64_t step);

/// Returns the steps of the checkpoints in `folder`, in ascending order. With an `ending` such as
/// ".diverged", it lists the folders named "step-N" + `ending` instead.
std::vector<std::int64_t> checkpoint_steps(const std::filesystem::path& folder,
                                           const std::string& ending = "");

/// Creates the checkpoint `folder`, and writes everything except the optimizer shards. Each of the
/// `world` ranks writes its own shard with `write_shard`.
void write_state(const std::filesystem::path& folder, const TrainingState& state, int world);
void write_shard(const std::filesystem::path& folder, const checkpoint::StateDict& shard, int rank,
                 int world);

/// Reads a checkpoint's state.json, but not its weights: `shards` gets one empty entry per rank.
/// `layout` is empty if the checkpoint predates that field. Throws `Damaged` if the file is
/// corrupt, or `oasis::Error` for an unsupported format version.
TrainingState read_state(const std::filesystem::path& folder);

/// Like `read_state`, but also memory-maps and verifies the shards.
TrainingState read_checkpoint(const std::filesystem::path& folder);

/// Reads a checkpoint's trained weights, which form one flat vector split into one shard per rank.
/// The methods' `kind` is "master" (raw float32 weights) or "ema". The shards are memory-mapped, so
/// they stay readable if the run deletes the checkpoint. A corrupt checkpoint throws `Damaged`.
class SavedWeights {
 public:
  /// Maps the `world` shards of the checkpoint `folder`, and reads only their headers.
  SavedWeights(const std::filesystem::path& folder, int world);

  bool has(const std::string& kind) const { return shards_.front().has(kind); }
  /// Returns the length of the flat weight vector over all shards. It holds the model's trained
  /// parameters, then those of trainable losses such as a discriminator, then padding.
  std::int64_t count() const;
  /// Returns the checksums stored in all shards, joined into one string.
  std::string checksums() const;
  /// Reads the weights, and checks that they are finite and match their checksums.
  void verify(const std::string& kind) const;
  /// Returns the tensor of this `shape` that starts at offset `first` of the flat weight vector. It
  /// is a view of the mapped file, or a copy if it spans several shards.
  at::Tensor read(const std::string& kind, std::int64_t first, at::IntArrayRef shape) const;
  /// Verifies and returns the model's buffers.
  checkpoint::StateDict buffers() const;

 private:
  std::filesystem::path folder_;
  std::vector<checkpoint::SafetensorsFile> shards_;
};

}  // namespace oasis::train
