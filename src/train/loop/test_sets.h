#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "train/models/trainable_model.h"
#include "trainable/run_facts.h"

namespace oasis::train {

/// The scores of one model, by the name of the test set.
using SetScores = std::map<std::string, ModelScore>;

/// The training loop's interface to the test sets of the configuration's `evaluation:` section.
/// Every rank has an instance, and must call `plan` and `score`. Only rank 0 learns the scores.
class TestSets {
 public:
  virtual ~TestSets() = default;

  /// Chooses the tile and chunk sizes for evaluation from the memory that is free now; later calls
  /// keep the first choice. Returns the disk space in bytes that the upscaled clips will take.
  /// Throws `oasis::Error` if the evaluation does not fit in memory.
  virtual std::int64_t plan(const MakeUpscaler& make_model) = 0;

  /// The number of frames that one evaluation of all test sets upscales.
  virtual std::int64_t frames() const = 0;

  /// Whether `record` already has the score of every test set and metric for `step`, and bicubic's
  /// scores are stored. All ranks must call this, and get the answer of rank 0.
  virtual bool are_scored(const ValidationRecord& record, std::int64_t step) = 0;

  /// Evaluates the model on each test set that has no scores for `step` in `record`, and before
  /// that bicubic, unless its scores are stored. A set that fails gets a warning and no score. On
  /// SIGINT or SIGTERM, returns early. At step 0, a signal or a clip that cannot be scored throws
  /// `oasis::Error` instead. So does an exception in a registered metric. At later steps, all ranks
  /// throw that as a `SharedFailure`.
  virtual SetScores score(const MakeUpscaler& make_model, std::int64_t step,
                          const ValidationRecord& record) = 0;

  /// Returns sentences that compare the final model's scores, those of `step`, with bicubic's.
  virtual std::vector<std::string> compare_with_bicubic(const ValidationRecord& record,
                                                        std::int64_t step) const = 0;

  /// Returns the score, as "SET/METRIC", that judges a run which has neither validation clips nor a
  /// `train.best_metric`: the first PSNR, or without one the first score. It is empty on ranks
  /// other than 0.
  virtual std::string default_score() const = 0;

  /// The scores of the start model (the weights from which training begins).
  SetScores of_start;
};

}  // namespace oasis::train
