#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/files/input_identity.h"
#include "eval/metric.h"
#include "eval/sets/model_evaluation.h"
#include "eval/sets/set_share.h"

namespace oasis::eval {

/// Scores one model after another on the same clips, with the same tiles and chunks, by the steps
/// of `evaluate_model`. A set gets either the means over all of its clips, or no score.
///
/// Several processes can share the work. Each has an instance and calls `score_share`, and one of
/// them passes all shares to `combine`.
class RepeatedEvaluation {
 public:
  using MakeModel = std::function<std::unique_ptr<model::ClipModel>()>;
  using Means = std::map<std::string, double>;  ///< by `MetricInfo::key`

  struct Set : ListedSet {
    /// A hash of the clips' content, the frame range and the protocol. Scores are comparable if it
    /// is equal.
    std::string identity = {};
    std::vector<Metric> metrics = {};  ///< those that this set allows; they only describe columns
    std::vector<InputIdentity> files = {};
    std::vector<std::int64_t> sizes = {};  ///< the bytes of each upscaled clip, set by `plan`
    bool is_new = true;                    ///< whether its clips are checked
  };

  struct Plan {
    std::int64_t disk_bytes = 0;  ///< an upper bound on the size of the upscaled clips
    /// The peak memory of one process, for upscaling or for the metrics, beyond the size of the
    /// model's weights.
    infer::MemoryNeed need = {};
    /// A hash of the clips, tiles and chunks. Processes may share the work if it is equal.
    std::string identity = {};
  };

  /// The evaluation of one model.
  struct Round {
    std::string name;  ///< stands for the model in the results files, such as "step 500"
    /// The baseline's results go into the subfolder `name`, and its upscaled clips are not kept.
    bool is_baseline = false;
    std::vector<std::size_t> sets = {};  ///< indices into `sets()`
    /// Those of `sets` whose clips an earlier round of this name has upscaled with the same
    /// weights. These clips are scored as they are, if they still exist. The set keeps its stored
    /// scores in any case.
    std::vector<std::size_t> upscaled = {};
    int processes = 1;
    std::optional<std::int64_t> step = {};
    model::ModelCost adapter_cost = {};  ///< which `combine` adds to that of the rest of the model
  };

  struct Scores {
    Means means = {};
    Means fixed_values = {};  ///< the `MetricInfo::fixed_value` of each registered metric
    Means paper = {};  ///< the row of the OASIS paper, if these scores are comparable with it
    std::string problem = {};       ///< why there are no means
    bool is_clip_at_fault = false;  ///< whether `problem` is that a clip cannot be read or scored
  };

  /// Lists the clips, and checks the metrics' weights. Also decodes the clips of each set for whose
  /// identity `is_new` holds. Throws `oasis::Error` for anything that would keep a set from being
  /// scored. Of `job.model`, the name is not used.
  RepeatedEvaluation(ModelEvaluation job, EvaluationOptions options,
                     const std::function<bool(const std::string& identity)>& is_new);

  const std::vector<Set>& sets() const { return sets_; }
  /// The number of frames that one round upscales for all sets. Only new sets are counted
  /// exactly, and the others by their headers.
  std::int64_t frames() const { return frames_; }

  /// Fixes the memory by which tiles and chunks are chosen, and logs them for `model`, which is not
  /// run. Throws `oasis::Error` (out_of_memory) if the clips cannot be upscaled within `budget`,
  /// and as `check_input` does for the new sets.
  Plan plan(std::unique_ptr<model::ClipModel> model, const model::LoadOptions& loading,
            const infer::MemoryBudget& budget);

  /// Upscales and scores the clips of `process`, and reports the finished fraction to `progress`.
  /// Throws on a signal, and a `RegisteredMetricError`. Any other failure becomes the `problem` of
  /// its set.
  Share score_share(const MakeModel& make_model, const Round& round, int process,
                    const std::function<void(double)>& progress);
  /// Returns the scores of the round's sets, and replaces their results files. `shares` is in the
  /// order of the processes.
  std::vector<Scores> combine(const Round& round, std::vector<Share> shares);

  /// Reads the results that the baseline round `name` has stored. Returns nothing if they are
  /// missing, lack a metric, or are from other clips, frames or protocol.
  std::optional<EvaluationResult> stored_baseline(const std::string& name, const Set& set) const;

 private:
  /// Returns the process of each clip, for each set of the round.
  std::vector<std::vector<int>> deal(const Round& round) const;
  std::filesystem::path folder_of(const Round& round) const;
  EvaluationOptions options_for(const Round& round) const;
  MethodCost cost_of(const SetUpscaler& upscaler, const Round& round);
  Scores finish(const Round& round, const Set& set, SetShare joined) const;

  ModelEvaluation job_;
  EvaluationOptions options_;
  std::vector<Set> sets_;
  std::int64_t frames_ = 0;
  std::set<std::string> logged_warnings_;
  std::optional<MethodCost> trained_cost_;
};

}  // namespace oasis::eval
