#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "trainable/run_origin.h"

// Reads and writes run.json, the summary of a training run that remains after its checkpoints are
// deleted. No other code accesses that file directly.
namespace oasis::train {

/// The subfolder of a run's evaluation/ with the scores of bicubic upscaling, and that method's
/// name.
inline constexpr const char* kBicubicScores = "bicubic";

/// A run whose adapter's code was edited lists in this setting the steps after which it was.
inline constexpr const char* kAdapterEditsSetting = "adapter edited after step";

enum class Verdict : std::uint8_t { better, inconclusive, best_is_better, not_better };

/// How a run's final model (`model/`) scores against the model that the run started from.
struct StartComparison {
  Verdict verdict = Verdict::better;
  std::string metric = {};  ///< the metric that was compared, by its name in log.csv
  double start = 0, last = 0;
  std::string recommended = {};  ///< the path or name of the model to use
  bool failed = false;           ///< training did not beat an untrained start model
};

/// Says which model a run that has finished at `step` recommends: its final model, its best one, or
/// the one that it started from.
struct RunResult {
  std::int64_t step = 0;
  /// The run's subfolder with the recommended model: "model" (final), "best" or "start".
  std::string folder = "model";
  bool below_bicubic = false;
  std::optional<StartComparison> comparison = {};
};

struct RunRecord {
  /// The step at which the run last finished, or saved a checkpoint and stopped.
  std::optional<std::int64_t> ended_step;
  /// The run's configuration text, as of its last checkpoint or, before that, as of computing its
  /// head map.
  std::optional<std::string> config;
  std::map<std::string, std::string> settings;  ///< the values in use, as of the same time
  std::string training_set;  ///< the last checkpoint's `TrainingState::training_set`
  std::string degradation;   ///< the last checkpoint's `TrainingState::degradation_settings`
  std::optional<ModelIdentity> start;
  std::optional<RunResult> result;
  /// The hash of the model.yaml that the run last wrote into each of its folders "model" and
  /// "best". If such a folder is a symlink, a matching hash shows that the run may overwrite its
  /// target.
  std::map<std::string, std::string> written;
  /// The OASIS paper's scores, keyed by this run's name for the same metric. report.html shows them
  /// for comparison.
  std::map<std::string, double> paper;
  /// The error message if run.json, or a field of it, could not be read. It is not written to the
  /// file.
  std::string damage;
};

/// Reads the run.json of the run in `output`. Fields that are missing or unreadable stay empty, and
/// a read error is reported in `RunRecord::damage` instead of being thrown.
RunRecord read_run_record(const std::filesystem::path& output);

/// Reads the run.json in `output`, applies `change`, and writes the file back. A failure only logs
/// a warning. In distributed training, only rank 0 may call this.
void update_run_record(const std::filesystem::path& output,
                       const std::function<void(RunRecord&)>& change);

/// Reads which model an old training run recommends, from the result.json that release 0.7.0 wrote.
/// Returns nothing if there is no such file.
std::optional<RunResult> read_legacy_result(const std::filesystem::path& output);

/// Converts `result` to JSON for run.json and the reports; null if it is empty.
nlohmann::json result_json(const std::optional<RunResult>& result);

/// Returns one line of JSON, in which U+FFFD replaces any bytes that are not UTF-8.
std::string json_line(const nlohmann::json& json);

}  // namespace oasis::train
