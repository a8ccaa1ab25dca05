#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/files/input_identity.h"
#include "eval/metric.h"
#include "eval/sets/model_evaluation.h"

namespace oasis::eval {

/// Scores one model after another on the same clips, with the same tiles and chunks, by the steps
/// of `evaluate_model`. A set gets either the means over all of its clips, or no score.
class RepeatedEvaluation {
 public:
  using MakeModel = std::function<std::unique_ptr<model::ClipModel>()>;

  struct Set : ListedSet {
    /// A hash of the clips' content, the frame range and the protocol. Scores are comparable if it
    /// is equal.
    std::string identity = {};
    std::vector<Metric> metrics = {};  ///< those that this set allows; they only describe columns
    std::vector<InputIdentity> files = {};
  };

  struct Scores {
    std::map<std::string, double> means = {};  ///< by `MetricInfo::key`
    /// The row of the OASIS paper, if these scores are comparable with it.
    std::map<std::string, double> paper = {};
    std::string problem = {};       ///< why there are no means
    bool is_clip_at_fault = false;  ///< whether `problem` is that a clip cannot be read or scored
  };

  /// Lists and decodes the clips, and checks the metrics' weights. Throws `oasis::Error` for
  /// anything that would keep a set from being scored. Of `job.model`, the name is not used.
  RepeatedEvaluation(ModelEvaluation job, EvaluationOptions options);

  const std::vector<Set>& sets() const { return sets_; }
  /// The number of frames that `run` upscales for all sets.
  std::int64_t frames() const { return frames_; }

  /// Fixes the memory by which `run` chooses tiles and chunks, and logs them for `model`, which is
  /// not run. Returns an upper bound on the bytes of the upscaled clips. Throws `oasis::Error`
  /// (out_of_memory) if the clips cannot be upscaled within `budget`, and as `check_input` does.
  std::int64_t plan(std::unique_ptr<model::ClipModel> model, c10::Device device,
                    const infer::MemoryBudget& budget);

  /// Scores a model on the sets with these indices, and replaces their files in `job.output`.
  /// `name` stands for the model in those files. Shows one line of progress. Throws on a signal,
  /// or if the model cannot be made. Any other failure becomes the `problem` of its set.
  std::vector<Scores> run(const MakeModel& make_model, const std::string& name,
                          const std::vector<std::size_t>& indices);

 private:
  Scores score(const Set& set, UpscaledSet upscaled, const infer::ModelRecord& model,
               const ClipDone& clip_done) const;

  ModelEvaluation job_;
  EvaluationOptions options_;
  std::vector<Set> sets_;
  std::int64_t frames_ = 0;
  std::set<std::string> logged_warnings_;
};

}  // namespace oasis::eval
