#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "checkpoint/state_dict.h"
#include "oasis/core/error.h"
#include "trainable/run_origin.h"

namespace oasis::train {

/// Where a run stands: all that a resumed run needs beside the frozen weights.
struct TrainingState {
  std::int64_t step = 0;     ///< optimizer steps done or skipped
  std::int64_t skipped = 0;  ///< of them without a finite gradient
  double best_score = -1e9;  ///< `ValidationResult::score` of the best model so far
  double best_gain = -1e9;   ///< `RunHealth::best_gain`
  double seconds = 0;        ///< of training so far
  std::string config;        ///< the configuration as text
  std::vector<checkpoint::StateDict> shards;  ///< of the optimizer, by rank of the run that saved
  std::string precision = "bf16";             ///< in which the run computes
  std::string layout = "auto";                ///< by which it reads its data
  int reading = 1;                            ///< a `data::Reading`
  std::string best_metric = "psnr";           ///< of `best_score`
  RunOrigin origin = {};
  /// Is false if a release up to 0.3.0 wrote the checkpoint. Those recorded its model, in journals
  /// and in the marks of outputs, by the hashes of the files that they rebuilt from it.
  bool known_by_checksums = true;
};

/// A checkpoint, or a part of it, that is not what was written.
struct Damaged : Error {
  explicit Damaged(const std::string& message) : Error(ExitCode::unreadable_input, message) {}
};

/// "step-00001200".
std::string checkpoint_name(std::int64_t step);

/// The steps of the checkpoints in `folder` whose names have this `ending`, ascending.
std::vector<std::int64_t> checkpoint_steps(const std::filesystem::path& folder,
                                           const std::string& ending = "");

/// Creates the checkpoint `folder` with all but the shards, which each rank writes for itself.
void write_state(const std::filesystem::path& folder, const TrainingState& state, int world);
void write_shard(const std::filesystem::path& folder, const checkpoint::StateDict& shard, int rank,
                 int world);

/// Reads state.json alone, and leaves each shard empty. `layout` is empty if a release that had
/// none wrote it. Throws `Damaged`, or `oasis::Error` for another format.
TrainingState read_state(const std::filesystem::path& folder);

/// The same with the shards, which are mapped and verified.
TrainingState read_checkpoint(const std::filesystem::path& folder);

/// Reads one kind of weights of a checkpoint, "master" or "ema", and never AdamW's moments. The
/// shards stay readable if the run deletes the checkpoint. All functions throw `Damaged`.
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

 private:
  std::filesystem::path folder_;
  std::vector<checkpoint::SafetensorsFile> shards_;
};

}  // namespace oasis::train
