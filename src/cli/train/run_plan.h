#pragma once

#include <nlohmann/json.hpp>

#include "oasis/train/trainer.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::cli {

/// Checks that a run of OASIS on `processes` ranks fits the memory of `device`, without reading
/// clips. Returns what it needs, and the state of its output. Throws `oasis::Error` otherwise.
nlohmann::json plan_run(train::TrainConfig config, const train::StoredRun& stored,
                        c10::Device device, int processes, const train::Extensions& extensions);

}  // namespace oasis::cli
