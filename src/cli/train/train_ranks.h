#pragma once

#include <string>

#include "cli/train/train_options.h"
#include "oasis/train/trainer.h"
#include "train/distributed/rank_group.h"
#include "train/train_config.h"

namespace oasis::cli {

/// Trains as the rank that `placement` describes, or does the dry run, and returns the exit code.
/// `script` is the source of the user's Python script, or empty.
int train_as_rank(const TrainOptions& options, const train::TrainConfig& config,
                  const train::Placement& placement, const train::Extensions& extensions,
                  const std::string& script);

/// Starts the ranks with the full command line of this process. The arguments of `train_main` may
/// be incomplete: a user's program may have removed its own subcommand from them.
int launch_this_program(int processes);

}  // namespace oasis::cli
