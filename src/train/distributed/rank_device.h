#pragma once

#include <c10/core/Device.h>

#include <filesystem>
#include <string>
#include <vector>

#include "oasis/train/trainer.h"
#include "train/distributed/rank_group.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns the device `name`, as for `parse_device`. If that is a GPU without an index, each of
/// several ranks gets the GPU of its local rank.
c10::Device device_of_rank(const std::string& name, const Placement& placement);

/// Loads the configuration that this process will train on the device `name`, which runs
/// `Extensions::configure`. From this call on, "cuda" means this rank's GPU in the calling thread
/// and in the data loader's threads, so that the tensors of a user's code do not all land on GPU 0.
TrainConfig load_config_of_rank(const std::filesystem::path& config,
                                const std::vector<std::string>& overrides, const std::string& name,
                                const Extensions& extensions);

}  // namespace oasis::train
