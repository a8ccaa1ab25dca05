#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <memory>
#include <string>

#include "data/sample_source.h"
#include "train/distributed/rank_group.h"
#include "train/loop/training_loop.h"
#include "train/ridge.h"
#include "train/run/run_warnings.h"

// The start of a run, and what a model lacks that was just converted: made of training samples.

namespace oasis::train {

/// Initialises the projector of the start folder (docs/method.md): ridge regression of what
/// the Wan encoder makes of the upscaled LQ, normalised, on the projector's inputs. It puts z_L
/// close to the latents that the pretrained transformer knows, which random weights do not.
///
/// Writes `projector.safetensors` with `origin: ridge` in its metadata, takes an older moving
/// average of it away, and brings the hashes in model.yaml up to date. `oasis::Error` (usage) if
/// the folder has no encoder.
RidgeFit fit_projector(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
                       std::int64_t samples, c10::Device device);

/// The program's own samples, or else those of `make_source_and_size_loader`.
std::shared_ptr<const data::SampleSource> source_of(TrainConfig& config,
                                                    const Extensions& extensions,
                                                    const Warn& warn = log_warning);

/// The trainer of a configuration with all that a run needs: training set, its own start model,
/// projector, head map and validation. A call of all ranks; the first makes what is missing, in a
/// dry run nobody. `device`: as for `parse_device`; of "cuda" each rank gets the GPU of its number.
/// Without `advises`, a reused projector gives no warning.
Trainer make_trainer(const TrainConfig& config, RankGroup& ranks, const Placement& placement,
                     const std::string& device, bool dry_run, const Extensions& extensions = {},
                     bool advises = true);

}  // namespace oasis::train
