#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

namespace oasis::train {

/// Monitors training steps to decide whether the current state may be saved, whether the run has
/// diverged, and which of its checkpoints have proved good.
class RunHealth {
 public:
  /// A run has diverged after `patience` consecutive steps without a finite gradient. A checkpoint
  /// is proved good by `patience` consecutive healthy steps after it. `step` and `best_gain` are
  /// the values from which a run resumes.
  explicit RunHealth(std::int64_t patience, std::int64_t step = 0,
                     double best_gain = -std::numeric_limits<double>::infinity())
      : patience_(patience), last_finite_(step), best_gain_(best_gain) {}

  /// The number of gains whose median is judged.
  static constexpr std::int64_t kWindow = 10;

  /// For a run that measures its gain only in some steps. A checkpoint then needs at least
  /// `kWindow` healthy steps, so that no gain from before it counts towards its proof.
  void expect_sparse_gains() { proof_steps_ = std::max(patience_, kWindow); }
  std::int64_t proof_steps() const { return proof_steps_; }
  /// Whether there are enough gains to judge the run.
  bool has_median() const { return std::ssize(gains_) == kWindow; }

  /// Records a finished step. `gain` is the PSNR gain of its output over bicubic x4 in dB, if
  /// known.
  void add(std::int64_t step, bool finite, std::optional<double> gain);

  /// Whether the last step had no finite gradient, in which case the state may be unrecoverable.
  bool skipping() const { return skipped_ > 0; }
  bool diverged() const { return skipped_ >= patience_; }
  /// Whether the gain has fallen more than 10 dB below its best, both as medians over ten steps,
  /// although the gradients are still finite. Such steps do not count as healthy.
  bool astray() const { return astray_; }

  /// The last step with a finite gradient.
  std::int64_t last_finite() const { return last_finite_; }
  /// Returns the step up to which checkpoints are proved good, judging only by the steps that this
  /// process has run.
  std::int64_t proved_until() const { return proved_until_; }
  /// The best median gain so far, in dB.
  double best_gain() const { return best_gain_; }

 private:
  void judge(double gain);

  std::int64_t patience_;
  std::int64_t proof_steps_ = patience_;
  std::int64_t skipped_ = 0;  ///< the number of consecutive steps without a finite gradient
  std::int64_t sound_ = 0;    ///< the number of consecutive healthy steps
  std::int64_t last_finite_;
  std::int64_t proved_until_ = -1;
  double best_gain_;
  std::deque<double> gains_;  ///< the gains of the last ten steps
  bool astray_ = false;
};

}  // namespace oasis::train
