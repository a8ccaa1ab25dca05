#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/model/clip_model.h"
#include "oasis/model/tile_plan.h"

namespace oasis::model {

/// The minimum side of an automatically chosen tile, in source pixels.
inline constexpr std::int64_t kSmallestAutomaticTile = 64;

/// Calls `plan_tiles` under a model's rules, which may increase the overlap or disable tiling.
TilePlan tiles_for(const ClipRules& rules, Size frame, Size tile, std::int64_t overlap);

/// Returns the shortest tile sides with which 1, 2, 3, ... tiles cover `side` pixels, without
/// duplicates and down to `kSmallestAutomaticTile`. Any other side would compute more pixels for
/// the same number of tiles.
std::vector<std::int64_t> tile_sides(const ClipRules& rules, std::int64_t side,
                                     std::int64_t overlap);

/// Returns `plan` with the same number of tiles, shrunk as far as they still cover the frame.
TilePlan with_least_tiles(const ClipRules& rules, const TilePlan& plan, std::int64_t overlap);

/// Returns the blending weights of each tile, in row-major order. Each is a tensor on `device` with
/// the `[height, width]` of the upscaled tile.
std::vector<at::Tensor> tile_weights(const TilePlan& plan, c10::Device device,
                                     std::int64_t scale = kScale);

}  // namespace oasis::model
