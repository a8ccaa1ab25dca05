#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "trainable/run_origin.h"

// A run's run.json, which outlives its checkpoints. No other code reads or writes that file.
namespace oasis::train {

enum class Verdict : std::uint8_t { better, inconclusive, best_is_better, not_better };

/// How `model/` compares with the start model.
struct StartComparison {
  Verdict verdict = Verdict::better;
  std::string metric = {};  ///< its name in log.csv
  double start = 0, last = 0;
  std::string recommended = {};  ///< the path or name of the model to use
  bool failed = false;           ///< training did not beat an untrained start model
};

/// The recommendation of a run that has finished at `step`.
struct RunResult {
  std::int64_t step = 0;
  std::string folder = "model";  ///< "model", "best" or `kOwnStart`
  bool below_bicubic = false;
  std::optional<StartComparison> comparison = {};
};

struct RunRecord {
  std::optional<std::int64_t> ended_step;  ///< where the run last finished, or saved and stopped
  /// The settings of the last checkpoint; before the first one, those that routed the heads.
  std::optional<std::string> config;
  std::optional<ModelIdentity> start;
  std::optional<RunResult> result;
  /// The hash of the model.yaml that the run last wrote into "model" and "best", by those names.
  std::map<std::string, std::string> written;
  /// The paper's values of the logged scores that are comparable with them, by the logged name.
  std::map<std::string, double> paper;
  std::string damage;  ///< why the file or one of its fields could not be read; not stored
};

/// Leaves the fields empty that are missing or damaged.
RunRecord read_run_record(const std::filesystem::path& output);

/// Applies `change` to the stored record, and warns if that fails. Only rank 0 may call this.
void update_run_record(const std::filesystem::path& output,
                       const std::function<void(RunRecord&)>& change);

/// Returns the result that scripts/reproduce of release 0.7.0 kept in result.json, if any.
std::optional<RunResult> read_legacy_result(const std::filesystem::path& output);

/// Returns the `result` of run.json and of the JSON reports, or null.
nlohmann::json result_json(const std::optional<RunResult>& result);

/// Returns one line of JSON, in which U+FFFD replaces any bytes that are not UTF-8.
std::string json_line(const nlohmann::json& json);

}  // namespace oasis::train
