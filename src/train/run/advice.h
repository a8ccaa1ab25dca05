#pragma once

#include <optional>
#include <string>

#include "trainable/run_facts.h"
#include "trainable/run_record.h"

namespace oasis::train {

/// The scores of a finished run's start model, `best/` and `model/`.
struct RunScores {
  std::optional<ModelScore> start = {}, best = {}, last = {};
};

struct Advice {
  std::optional<Verdict> verdict;  ///< none without comparable scores of the start and `model/`
  std::string obstacle;            ///< why there is no verdict, if the user should be told
  std::string folder = "model";    ///< the model to use: "model", "best", or empty for the start
  bool below_bicubic = false;      ///< that model is over 2 dB below bicubic
  bool as_default = true;          ///< whether to propose it as the default of `oasis-infer`
};

/// Recommends one of the three models (docs/runs.md, "Did it help?").
Advice advise(const RunScores& scores, bool has_lpips_loss);

}  // namespace oasis::train
