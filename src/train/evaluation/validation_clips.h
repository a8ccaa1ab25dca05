#pragma once

#include "data/clip_index.h"
#include "train/loop/training_loop.h"
#include "train/run/run_warnings.h"

namespace oasis::train {

/// Indexes `data.validation`. Photos count only in a set without videos.
data::ClipIndex index_validation_clips(const TrainConfig& config);

/// Validation on the clips of `data.validation`: the middle of each, with its LQ partner or
/// degraded with fixed numbers as the training clips are. PSNR of luma over bicubic, and a picture
/// of each of the first clips and each validation in
/// `<output>/pictures`: bicubic, output and reference, and where the Wan encoder is loaded below
/// them the latents of input (by the projector), output and reference (by the encoder). Empty if
/// the configuration names no clips. Rank 0 alone validates; the others get a function that is
/// never called.
///
/// The model at `start`, if that is not empty, is scored at once, while the device is still free.
/// The function then returns that score for step 0.
Validation make_validation(const TrainConfig& config, c10::Device device, int rank,
                           const Warn& warn, const std::filesystem::path& start = {});

}  // namespace oasis::train
