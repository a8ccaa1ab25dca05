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

/// The shard of rank 0 holds the model's buffers, under names with this prefix.
inline constexpr const char* kBufferPrefix = "buffer.";

/// What a run consists of, beyond what its configuration says.
struct RunComposition {
  /// The names and shapes of the trained parameters, in the order of the optimizer state.
  std::vector<std::pair<std::string, std::vector<std::int64_t>>> parameters;
  std::set<std::string> extensions;  ///< the members of `Extensions` that were set
  /// The names of the custom loss values in the latest "model_step" and "critic_step".
  std::map<std::string, std::set<std::string>> loss_values;
  std::string bases = {};  ///< of a custom model; see `model::record_bases`
};

/// The state of a run: everything that is needed to resume it, except the frozen weights.
struct TrainingState {
  std::int64_t step = 0;     ///< optimizer steps done or skipped
  std::int64_t skipped = 0;  ///< the steps that were skipped for a non-finite gradient
  double best_score = -1e9;  ///< `ValidationResult::score` of the best model so far
  double best_gain = -1e9;   ///< `RunHealth::best_gain`
  double seconds = 0;        ///< the training time so far
  std::string config;        ///< the configuration as text
  /// The optimizer state, with one shard per rank of the run that saved it.
  std::vector<checkpoint::StateDict> shards;
  std::string precision = "bf16";  ///< the run's compute precision
  std::string layout = "auto";     ///< the layout of the run's dataset
  /// The version of the rules for reading the dataset, a `data::Reading`.
  int reading = 1;
  std::string best_metric = "psnr";  ///< the metric that `best_score` measures
  RunOrigin origin = {};
  /// False if a release up to 0.3.0 wrote the checkpoint. In resume journals and output metadata,
  /// those releases identified a checkpoint's model by the hashes of the model files rebuilt from
  /// it, and not by the checkpoint's checksums.
  bool known_by_checksums = true;
  DegradationRecord degradation = {};
  std::optional<ValidationRecord> validation = {};  ///< none up to 0.6.0
  std::optional<RunComposition> composition = {};   ///< none up to 0.8.0
  std::string adapter = {};                         ///< `ModelRecipe::adapter`
};

/// Thrown if a checkpoint, or a part of it, is corrupt.
struct Damaged : Error {
  explicit Damaged(const std::string& message) : Error(ExitCode::unreadable_input, message) {}
};

/// Returns the name of a checkpoint's folder, such as "step-00001200".
std::string checkpoint_name(std::int64_t step);

/// The steps of the checkpoints in `folder` whose names have this `ending`, ascending.
std::vector<std::int64_t> checkpoint_steps(const std::filesystem::path& folder,
                                           const std::string& ending = "");

/// Creates the checkpoint `folder` with all but the shards, which each rank writes for itself.
void write_state(const std::filesystem::path& folder, const TrainingState& state, int world);
void write_shard(const std::filesystem::path& folder, const checkpoint::StateDict& shard, int rank,
                 int world);

/// Reads only state.json, and leaves each shard empty. `layout` is empty if the checkpoint predates
/// that field. Throws `Damaged`, or `oasis::Error` for an unsupported format version.
TrainingState read_state(const std::filesystem::path& folder);

/// Like `read_state`, but also memory-maps and verifies the shards.
TrainingState read_checkpoint(const std::filesystem::path& folder);

/// Reads a checkpoint's "master" or "ema" weights, as `kind` selects, and never AdamW's moments.
/// The shards stay readable if the run deletes the checkpoint. All functions throw `Damaged`.
class SavedWeights {
 public:
  /// Maps the `world` shards of the checkpoint `folder`, and reads only their headers.
  SavedWeights(const std::filesystem::path& folder, int world);

  bool has(const std::string& kind) const { return shards_.front().has(kind); }
  /// Returns the number of values: the model's parameters, then those of the losses, then padding.
  std::int64_t count() const;
  /// Returns the stored checksums of the weights as one text.
  std::string checksums() const;
  /// Reads the weights, and checks that they are finite and match their checksums.
  void verify(const std::string& kind) const;
  /// Returns the values from position `first` on, copied only if they span several shards.
  at::Tensor read(const std::string& kind, std::int64_t first, at::IntArrayRef shape) const;
  /// Verifies and returns the model's buffers.
  checkpoint::StateDict buffers() const;

 private:
  std::filesystem::path folder_;
  std::vector<checkpoint::SafetensorsFile> shards_;
};

}  // namespace oasis::train
