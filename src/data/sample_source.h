#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>

#include "oasis/data/sample_source.h"

namespace oasis::data {

/// The upper limit of `CropOptions::intervals`.
inline constexpr std::int64_t kLargestInterval = 10000;

/// Which of `count` clips sample `uid` takes: each epoch of `count` samples is a permutation of its
/// own, drawn from (seed, epoch) by Fisher and Yates on Philox words, the same everywhere.
std::size_t clip_of_sample(std::uint64_t uid, std::size_t count, std::uint64_t seed);

/// How a sample is mirrored and turned, HQ and LQ alike: all eight together are the symmetries of
/// a square.
struct Orientation {
  bool left_right = false;  ///< mirrored
  bool top_bottom = false;  ///< mirrored
  bool transposed = false;  ///< rows become columns, after the mirrors; for square clips
};

/// A clip `[..., H, W]` of any type, so laid; not always contiguous, and a view where nothing is
/// mirrored.
at::Tensor orient(const at::Tensor& clip, const Orientation& orientation);

}  // namespace oasis::data
