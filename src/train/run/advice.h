#pragma once

#include <optional>
#include <string>
#include <vector>

#include "trainable/run_facts.h"
#include "trainable/run_record.h"

namespace oasis::train {

/// A finished run's scores for its start model, its best model and its final model. `last` has no
/// `merits` if the final model could not be scored, and is empty if the run does not score it.
struct RunScores {
  std::optional<ModelScore> start = {}, best = {}, last = {};
  std::vector<std::string> against_bicubic = {};  ///< see `TestSets::compare_with_bicubic`
  bool is_default_metric = false;  ///< `last` is judged by `TestSets::default_score`.
};

struct Advice {
  /// Whether training improved on the start model. Empty if the start model and `model/` have no
  /// comparable scores.
  std::optional<Verdict> verdict;
  std::string obstacle;  ///< the reason for a missing verdict, if it should be shown to the user
  /// The recommended model: "model", "best", or an empty string for the start model.
  std::string folder = "model";
  /// Whether the recommended model's PSNR is more than 2 dB below that of bicubic upscaling.
  bool below_bicubic = false;
  /// Whether to suggest making the recommended model the default of `oasis-infer`.
  bool as_default = true;
};

/// How far the final model may trail another in `metric` and still be recommended.
double tie_margin(const std::string& metric);

/// Decides from a finished run's scores whether to recommend its final model, its best model or its
/// start model (docs/runs.md, "Did it help?").
Advice advise(const RunScores& scores, bool has_perceptual_loss);

}  // namespace oasis::train
