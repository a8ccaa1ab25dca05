#pragma once

#include <cmath>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

// The validation scores and the degradation that a training run records in its checkpoints. NaN
// means that a value is unknown.
namespace oasis::train {

/// Identifies a validation set by the scores that bicubic upscaling gets on it. Those scores change
/// with the clips, their crops and their degradation, but not with the clips' paths or the machine.
struct ValidationSet {
  double bicubic_psnr = NAN;
  double bicubic_sharpness = NAN;
  /// A hash of the set's clips, frames and scoring protocol. Set only for test sets from the
  /// configuration's `evaluation` section.
  std::string identity = {};

  /// Whether both are the same validation set. The bicubic scores may differ by 1e-4, to allow for
  /// rounding on another CPU, and NaN scores are not compared.
  bool matches(const ValidationSet& other) const;
};

/// The validation scores of the model at one training step.
struct ModelScore {
  std::int64_t step = 0;
  /// The name of the metric that selects the run's best model, such as "psnr".
  std::string metric = {};
  /// The scores by metric name. Metrics for which lower is better, such as LPIPS, are negated, so
  /// that higher is always better.
  std::map<std::string, double> merits = {};
  double gain_db = NAN;  ///< the gain in PSNR-Y over bicubic upscaling, in dB
  /// The sum of the clips' weights in the averaged scores. Frames with little detail weigh less.
  double weight = NAN;
  ValidationSet set = {};
  /// The scores with their usual sign, keyed by "SET/METRIC". Set only for test sets from the
  /// configuration's `evaluation` section; `merits` then has keys of that form too.
  std::map<std::string, double> values = {};
  /// For each metric that a user has registered, by the same keys, its value on one fixed pair of
  /// frames, which tells its definitions apart.
  std::map<std::string, double> fixed_values = {};

  /// Returns the entry of `fixed_values`, or NaN if there is none.
  double fixed_value(const std::string& name) const;
  /// Whether both have measured the metric `name` on the same set, and nothing shows that its
  /// definition or direction has changed in between.
  bool is_comparable(const ModelScore& other, const std::string& name) const;

  /// Returns the score of the metric `name` with its usual sign, so LPIPS is positive. Returns NaN
  /// if the score is missing.
  double value(const std::string& name) const;

  /// Returns the score of the metric `name`, signed so that higher is better. Returns -infinity if
  /// the score is missing or NaN.
  double merit(const std::string& name) const;
};

/// Builds a `ModelScore` from `row`, the "validation/..." values that were logged at `step`.
/// `merit` is the score of `metric`, signed so that higher is better.
ModelScore make_score(std::int64_t step, const std::string& metric, double merit,
                      const std::map<std::string, double>& row);

/// A training run's scores on one set of clips: those of step 0, and the latest ones.
struct ScoreHistory {
  std::optional<ModelScore> start = {};
  std::optional<ModelScore> latest = {};
  /// The step since which validation has used the current clips, or 0 if they never changed. Scores
  /// from earlier steps are not comparable.
  std::int64_t same_set_since = 0;

  void add(const ModelScore& score);
};

/// A checkpoint's scores on the validation clips (in the base class) and on each test set.
struct ValidationRecord : ScoreHistory {
  /// The scores on the test sets of the configuration's `evaluation` section, by set name.
  std::map<std::string, ScoreHistory> test_sets = {};

  /// Returns the scores on the test set `name`, or an empty history if it has not been scored.
  ScoreHistory of_set(const std::string& name) const;
};

struct DegradationRecord {
  std::string name;
  /// A hash of the degradation's parameters. It is 0 for plain bicubic downscaling, and if the
  /// parameters are unknown.
  std::uint32_t values_hash = 0;
};

void to_json(nlohmann::ordered_json& json, const ModelScore& score);
void from_json(const nlohmann::ordered_json& json, ModelScore& score);
void to_json(nlohmann::ordered_json& json, const ScoreHistory& record);
void from_json(const nlohmann::ordered_json& json, ScoreHistory& record);
void to_json(nlohmann::ordered_json& json, const ValidationRecord& record);
void from_json(const nlohmann::ordered_json& json, ValidationRecord& record);

}  // namespace oasis::train
