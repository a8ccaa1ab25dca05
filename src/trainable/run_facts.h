#pragma once

#include <cmath>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

// What a run records about its validation and degradation. NaN means that a value is unknown.
namespace oasis::train {

/// Identifies what a run validates on, by how bicubic upscaling scores there. That changes with the
/// clips, their crops and their degradation, but not with their paths or the machine.
struct ValidationSet {
  double bicubic_psnr = NAN;
  double bicubic_sharpness = NAN;
  /// For a test set of `evaluation`, a hash of its clips, frames and protocol; otherwise empty.
  std::string identity = {};

  /// Allows for another CPU's rounding, and ignores unknown values.
  bool matches(const ValidationSet& other) const;
};

/// The validation of one model.
struct ModelScore {
  std::int64_t step = 0;
  std::string metric = {};  ///< what selected `best/` at the time; see `selection_metric`
  /// The scores by metric. Distances are negated, so that higher is always better.
  std::map<std::string, double> merits = {};
  double gain_db = NAN;  ///< PSNR-Y over bicubic
  double weight = NAN;   ///< the sum of the clips' detail weights
  ValidationSet set = {};
  /// For a test set of `evaluation`, the scores as they are logged. Their names, like those of
  /// `merits`, are "SET/METRIC".
  std::map<std::string, double> values = {};

  /// Returns the score as it is logged, which is not negated.
  double value(const std::string& name) const;

  /// Returns the lowest possible value if the score is missing or not a number.
  double merit(const std::string& name) const;
};

/// `row` has the values that validation logs, and `merit` is the score by `metric`.
ModelScore make_score(std::int64_t step, const std::string& metric, double merit,
                      const std::map<std::string, double>& row);

/// Returns `best_metric`, or "lpips_vgg" if it is "lpips" and the configuration's loss uses VGG.
std::string selection_metric(const std::string& best_metric, const std::string& config_text);

/// The scores that a run remembers of one set of clips.
struct ScoreHistory {
  std::optional<ModelScore> start = {};
  std::optional<ModelScore> latest = {};
  std::int64_t same_set_since = 0;  ///< the first validation after the set last changed

  void add(const ModelScore& score);
};

/// The validations that a checkpoint remembers. `best/` holds its own score.
struct ValidationRecord : ScoreHistory {
  std::map<std::string, ScoreHistory> test_sets = {};  ///< the sets of `evaluation`, by name

  /// Returns an empty history for a set that has no score.
  ScoreHistory of_set(const std::string& name) const;
};

struct DegradationRecord {
  std::string name;
  std::uint32_t values_hash = 0;  ///< 0 for bicubic, and if it is unknown
};

void to_json(nlohmann::ordered_json& json, const ModelScore& score);
void from_json(const nlohmann::ordered_json& json, ModelScore& score);
void to_json(nlohmann::ordered_json& json, const ScoreHistory& record);
void from_json(const nlohmann::ordered_json& json, ScoreHistory& record);
void to_json(nlohmann::ordered_json& json, const ValidationRecord& record);
void from_json(const nlohmann::ordered_json& json, ValidationRecord& record);

}  // namespace oasis::train
