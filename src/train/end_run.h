#pragma once

#include <cstdint>
#include <optional>

#include "oasis/train/trainer.h"
#include "train/run/advice.h"
#include "train/run/run_session.h"

namespace oasis::train {

/// Ends a run, for `oasis-train`, `Trainer` and Python alike: rank 0 records which model to use in
/// run.json, and writes report.html. Returns that record, or nothing on the other ranks and if a
/// signal has stopped the run. `result` is what `trainer` has just returned. See also start_run.h.
std::optional<RunResult> end_run(const RunSession& session, const Trainer& trainer,
                                 const TrainingResult& result);

/// Decides from its scores which model of a finished run to recommend.
Advice advice_for(const TrainConfig& config, const RunScores& scores);

/// Returns the `result` of a run that has finished at `step`, for run.json and the JSON reports.
RunResult summarise_result(const TrainConfig& config, const RunScores& scores, std::int64_t step);

}  // namespace oasis::train
