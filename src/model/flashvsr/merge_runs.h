#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::flashvsr {

/// For fast motion, each frame except the first is fed to the model `repeats` times. This selects
/// how the resulting run of output frames is merged back into one frame.
enum class RunMerge {
  gaussian,  ///< A mean weighted by exp(-d² / (2 sigma²)), with d the distance to the run's middle.
  first,     ///< Keeps only the first frame of each run.
};

/// Merges each run of `repeats` frames into one: `[C, n * repeats, H, W]` -> `[C, n, H, W]`.
at::Tensor merge_runs(const at::Tensor& frames, std::int64_t repeats,
                      RunMerge merge = RunMerge::gaussian, double sigma = 1);

}  // namespace oasis::flashvsr
