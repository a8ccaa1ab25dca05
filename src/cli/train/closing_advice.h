#pragma once

#include "train/run/advice.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::cli {

/// Tells the user which model of a finished run to use.
void give_advice(const train::TrainConfig& config, const train::RunScores& scores,
                 const train::RunResult& result);

/// Says how to continue the run in `config.output`, or how to train further if it has finished.
std::string how_to_continue(const train::TrainConfig& config);

/// Says that the run was resumed at its last `step`. That is a warning if its settings have
/// changed.
void report_nothing_trained(const train::TrainConfig& config, const train::StoredRun& run,
                            std::int64_t step);

}  // namespace oasis::cli
