#pragma once

#include <cstdint>

#include "model/oasis/model_description.h"
#include "model/wan/macs.h"

namespace oasis::model {

/// Returns the latent size for an LQ clip of 4n+1 frames: n+1 frames at half the LQ resolution.
LatentSize latent_of(std::int64_t lq_frames, std::int64_t lq_height, std::int64_t lq_width);

/// Returns the multiply-adds of each stage. The decoder is counted as published; the CPU
/// implementation computes slightly less.
StageMacs stage_macs(const ModelDescription& about, const LatentSize& latent);

}  // namespace oasis::model
