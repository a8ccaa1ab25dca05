#pragma once

#include <functional>
#include <string>
#include <vector>

#include "oasis/train/trainer.h"
#include "train/run/run_session.h"

namespace oasis::train {

struct StartOptions {
  std::string device;  ///< as for `parse_device`; of "cuda", each rank gets the GPU of its number
  std::vector<std::string> overrides = {};  ///< the values of `--set` that the configuration had
  bool dry_run = false;                     ///< The output folder is neither locked nor changed.
  bool advises = true;                      ///< If false, a reused projector gives no warning.
  /// The caller's own checks. They run once the output folder is locked, before anything is loaded.
  std::function<void()> check = {};
};

/// Starts a run, for `oasis-train`, `Trainer` and Python alike. It checks and locks the output
/// folder, indexes the data, copies the start model, fits its projector and routes its heads, and
/// then builds the trainer. All ranks call it, inside `RankGroup::run`. See also end_run.h.
Trainer start_run(RunSession& session, const StartOptions& options,
                  const Extensions& extensions = {});

}  // namespace oasis::train
