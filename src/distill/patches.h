#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/upscaler.h"

namespace oasis::distill {

struct PatchOptions {
  std::size_t count = 60;    ///< patches of a video
  std::int64_t side = 192;   ///< pixels of the video; a patch is square
  std::int64_t margin = 16;  ///< pixels around it that a teacher sees too, as far as frames go
  std::size_t frames = 1;    ///< that follow each other in one scene
};

/// A patch of a video, to be enlarged.
struct Patch {
  at::Tensor clip;       ///< `[3, T, h, w]`, uint8, with its margin
  std::int64_t top = 0;  ///< where in there the patch itself begins
  std::int64_t left = 0;
};

/// Draws patches from the whole of a video of about `frames` frames: one from each scene as long as
/// that goes, the others the more often the more detail they show. The same video gives the same
/// patches. Frames are ordinary video, at least as large as a patch.
std::vector<Patch> choose_patches(const infer::FrameSource& video, std::int64_t frames,
                                  const PatchOptions& options);

}  // namespace oasis::distill
