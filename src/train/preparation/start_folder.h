#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <memory>
#include <string>

#include "data/sample_source.h"
#include "oasis/train/trainer.h"
#include "train/ridge.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

// What a model lacks that was just converted: made of training samples.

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

/// The map with which the run trains. `head_map: start` without a map in the start folder is that
/// of a trained model, all global. For an untrained one, or where the configuration asks for
/// another share of global heads, `routing::route` finds a map on some of the training videos
/// (packed samples or photos, if there are no videos). Its files are kept in `<output>/routing`,
/// map and picture also in the output folder, where a resumed run finds them again.
std::string prepare_head_map(const TrainConfig& config, const StoredRun& run,
                             std::shared_ptr<const data::SampleSource> source, std::int64_t samples,
                             c10::Device device, bool leads, const Warn& warn);

}  // namespace oasis::train
