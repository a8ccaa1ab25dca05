#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "train/models/trainable_model.h"
#include "trainable/run_facts.h"

namespace oasis::train {

/// The scores of one model, by the name of the test set.
using SetScores = std::map<std::string, ModelScore>;

/// The test sets of the section `evaluation`, as the training loop uses them. Only rank 0 has them.
class TestSets {
 public:
  virtual ~TestSets() = default;

  /// Chooses tiles and chunks for the memory that is free now, unless they are chosen already.
  /// Returns the bytes of the upscaled clips. Throws `oasis::Error` if the evaluation cannot fit.
  virtual std::int64_t plan(const MakeUpscaler& make_model) = 0;

  /// Whether `record` has all scores of `step`.
  virtual bool are_scored(const ValidationRecord& record, std::int64_t step) const = 0;

  /// Scores the sets whose scores of `step` are not in `record`. A failure gives a warning instead
  /// of a score, and a signal ends the work early. Only a signal at step 0 throws.
  virtual SetScores score(const MakeUpscaler& make_model, std::int64_t step,
                          const ValidationRecord& record) = 0;

  /// The scores of a start folder, which is scored before the run builds its own model.
  SetScores of_start;
};

}  // namespace oasis::train
