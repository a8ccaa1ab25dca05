#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/model/clip_model.h"
#include "oasis/model/tile_plan.h"

namespace oasis::model {

/// Tiles are not made smaller than this many source pixels a side without being asked to.
inline constexpr std::int64_t kSmallestAutomaticTile = 64;

/// The next smaller tile: half of the longer side. Returns `tile` itself when both sides are at
/// most `kSmallestAutomaticTile`.
Size halve_tile(Size tile);

/// The share of the enlarged frame that each tile has, row by row: `[height, width]` on `device`.
std::vector<at::Tensor> tile_weights(const TilePlan& plan, c10::Device device,
                                     std::int64_t scale = kScale);

}  // namespace oasis::model
