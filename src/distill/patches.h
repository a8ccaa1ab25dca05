#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/upscaler.h"

namespace oasis::distill {

struct PatchOptions {
  std::size_t count = 60;   ///< The number of patches to choose from the video.
  std::int64_t side = 192;  ///< The side of the square patch, in input pixels.
  /// Pixels of context that the teacher sees around the patch, clipped at the frame's edges.
  std::int64_t margin = 16;
  std::size_t frames = 1;  ///< Consecutive frames per patch, all from one scene.
};

/// A patch of a video, for the teacher to upscale.
struct Patch {
  at::Tensor clip;       ///< `[3, T, h, w]`, uint8, with its margin
  std::int64_t top = 0;  ///< The offset in `clip` of the patch without its margin.
  std::int64_t left = 0;
};

/// Samples patches from a whole video of about `frames` frames: first one per scene, as far as
/// `options.count` allows, then others with a probability that grows with their detail. The same
/// video gives the same patches. Frames must be SDR and at least as large as a patch.
std::vector<Patch> choose_patches(const infer::FrameSource& video, std::int64_t frames,
                                  const PatchOptions& options);

}  // namespace oasis::distill
