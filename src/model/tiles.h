#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/model/clip_model.h"
#include "oasis/model/tile_plan.h"

namespace oasis::model {

/// Tiles are not made smaller than this many source pixels a side without being asked to.
inline constexpr std::int64_t kSmallestAutomaticTile = 64;

/// `plan_tiles` by a model's rules, which may ask for more overlap or need no tiles at all.
TilePlan tiles_for(const ClipRules& rules, Size frame, Size tile, std::int64_t overlap);

/// The shortest tile side with which 1, 2, 3, ... tiles cover `side` pixels, without repetitions
/// and down to `kSmallestAutomaticTile`. Any other side computes more pixels for as many tiles.
std::vector<std::int64_t> tile_sides(const ClipRules& rules, std::int64_t side,
                                     std::int64_t overlap);

/// The same grid with the smallest tiles that cover the frame.
TilePlan with_least_tiles(const ClipRules& rules, const TilePlan& plan, std::int64_t overlap);

/// The share of the enlarged frame that each tile has, row by row: `[height, width]` on `device`.
std::vector<at::Tensor> tile_weights(const TilePlan& plan, c10::Device device,
                                     std::int64_t scale = kScale);

}  // namespace oasis::model
