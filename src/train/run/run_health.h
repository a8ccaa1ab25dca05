#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>

namespace oasis::train {

/// Monitors training steps to decide whether the current state may be saved, whether the run has
/// diverged, and which checkpoints have "proved good" by being followed by enough healthy steps. A
/// step is healthy if its gradient is finite and the PSNR gain over bicubic has not collapsed.
class RunHealth {
 public:
  /// A run has diverged after `patience` consecutive steps without a finite gradient. A checkpoint
  /// has proved good once `patience` consecutive healthy steps have followed it. A resumed run
  /// passes the `step`, `best_gain` and `astray` of its checkpoint. The last of these holds until
  /// there are enough new gains for a median.
  explicit RunHealth(std::int64_t patience, std::int64_t step = 0,
                     double best_gain = -std::numeric_limits<double>::infinity(),
                     bool astray = false)
      : patience_(patience), last_finite_(step), best_gain_(best_gain), astray_(astray) {}

  /// The number of recent PSNR gains whose median is compared with the best median so far.
  static constexpr std::int64_t kWindow = 10;

  /// Call this if the run measures its PSNR gain over bicubic only in some steps. It raises the
  /// number of healthy steps after which a checkpoint counts as good to at least `kWindow`, so that
  /// only gains measured after the checkpoint decide.
  void expect_sparse_gains() { proof_steps_ = std::max(patience_, kWindow); }
  std::int64_t proof_steps() const { return proof_steps_; }
  /// Whether enough PSNR gains over bicubic (`kWindow`) have been recorded to take their median.
  bool has_median() const { return std::ssize(gains_) == kWindow; }

  /// Records a finished step. `gain` is the PSNR gain of its output over bicubic x4 in dB, if
  /// known.
  void add(std::int64_t step, bool finite, std::optional<double> gain);

  /// Whether the last step was skipped because its gradient was not finite. The weights may then be
  /// beyond recovery, and should not be saved.
  bool skipping() const { return skipped_ > 0; }
  bool diverged() const { return skipped_ >= patience_; }
  /// Whether quality has collapsed: the median PSNR gain over bicubic in the last ten measured
  /// steps is more than 10 dB below the best such median so far.
  bool astray() const { return astray_; }

  /// The last step with a finite gradient.
  std::int64_t last_finite() const { return last_finite_; }
  /// Returns the latest step that was followed by enough healthy steps for a checkpoint at or
  /// before it to count as good. Returns -1 if there is none since the run started or resumed.
  std::int64_t proved_until() const { return proved_until_; }
  /// The best median so far of the PSNR gain over bicubic upscaling, in dB.
  double best_gain() const { return best_gain_; }

 private:
  void judge(double gain);

  std::int64_t patience_;
  std::int64_t proof_steps_ = patience_;
  std::int64_t skipped_ = 0;        ///< the number of consecutive steps without a finite gradient
  std::int64_t healthy_steps_ = 0;  ///< the number of consecutive healthy steps
  std::int64_t last_finite_;
  std::int64_t proved_until_ = -1;
  double best_gain_;
  std::deque<double> gains_;  ///< the last `kWindow` measured PSNR gains, in dB
  bool astray_;
};

}  // namespace oasis::train
