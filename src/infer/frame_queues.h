#pragma once

#include <cstddef>
#include <cstdint>

#include "oasis/infer/scene_model.h"

/// The sizes of the queues of `upscale_frames`, which the memory planner counts.
namespace oasis::infer {

/// A pipeline stage may add frames to its queue while the queue holds fewer than this many.
inline constexpr std::size_t kQueueFrames = 4;

/// YUV frames that a GPU holds for each of its two copy streams.
inline constexpr std::size_t kStagedFrames = 2;

/// The finished frames of a chunk join the writer's queue in batches, so that the model can begin
/// the next chunk while they are encoded. A batch has up to about 512 MB in 16 bits.
constexpr std::int64_t frames_per_batch(Size output) {
  constexpr std::int64_t pixels = 85'000'000;
  return 1 + pixels / (output.width * output.height);
}

}  // namespace oasis::infer
