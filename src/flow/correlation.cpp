#include "flow/correlation.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>

#include <algorithm>
#include <cmath>

namespace oasis::flow {
namespace {

/// The side of a tile of queries, which share one patch of keys.
constexpr std::int64_t kQueryTile = 8;
/// How much wider a tile's patch is than uniform flow would need.
constexpr std::int64_t kPatchSlack = 4;
/// The size of the patches of one matmul. A CPU keeps them in its caches; a GPU needs few launches.
constexpr std::int64_t kPatchBytesPerThread = 2 << 20, kPatchBytesOnGpu = 256 << 20;
/// A coordinate that is outside every map, and safe to convert to an integer.
constexpr double kFarOutside = 1e6;

/// Samples square windows bilinearly from maps of one size, with zeros outside.
class WindowSampler {
 public:
  WindowSampler(std::int64_t rows, std::int64_t cols, std::int64_t radius,
                const at::TensorOptions& options)
      : scale_(at::full({2, 1}, 2.0 / static_cast<double>(cols), options)) {
    scale_[1].fill_(2.0 / static_cast<double>(rows));
    const at::Tensor steps = at::arange(-radius, radius + 1, options) + 0.5;
    offsets_ = at::stack(at::meshgrid({steps, steps}, "ij")).flatten(1) * scale_ - 1;
  }

  /// maps `[P, 1, rows, cols]`, centres `[P, 2]` -> `[P, (2 radius + 1)^2]`.
  at::Tensor operator()(const at::Tensor& maps, const at::Tensor& centres) const {
    const at::Tensor grid = centres.contiguous().unsqueeze(2) * scale_ + offsets_;
    // `grid_sampler` would choose cuDNN, which refuses a batch of 65,536 or more.
    return at::grid_sampler_2d(maps, grid.mT().unsqueeze(1), /*bilinear*/ 0, /*zeros*/ 0,
                               /*align_corners=*/false)
        .flatten(1);
  }

 private:
  at::Tensor scale_, offsets_;  ///< map a centre to its window, in coordinates from -1 to 1
};

/// `[N, C, h, w]` -> `[tiles, queries, C]`. Partial tiles repeat the last row and column.
at::Tensor to_query_tiles(const at::Tensor& map) {
  const auto missing = [&](int dim) {
    return at::round_up(map.size(dim), kQueryTile) - map.size(dim);
  };
  return at::replication_pad2d(map, {0, missing(3), 0, missing(2)})
      .unfold(2, kQueryTile, kQueryTile)
      .unfold(3, kQueryTile, kQueryTile)
      .movedim(1, -1)
      .contiguous()
      .view({-1, kQueryTile * kQueryTile, map.size(1)});
}

/// The inverse of `to_query_tiles`. The result is channels last.
at::Tensor from_query_tiles(const at::Tensor& tiles, std::int64_t rows, std::int64_t cols) {
  const std::int64_t across = at::ceil_div(cols, kQueryTile), channels = tiles.size(-1);
  return tiles.view({-1, across, kQueryTile, kQueryTile, channels})
      .transpose(1, 2)
      .reshape({-1, at::round_up(rows, kQueryTile), across * kQueryTile, channels})
      .narrow(1, 0, rows)
      .narrow(2, 0, cols)
      .contiguous()
      .movedim(-1, 1);
}

/// G groups of Q queries, each with a square patch of keys.
struct PatchGroups {
  at::Tensor queries;  ///< `[G, Q, C]`
  at::Tensor centres;  ///< `[G, Q, 2]`: the positions that they look up
  at::Tensor images;   ///< `[G]`: the index in the batch
  at::Tensor corners;  ///< `[G, 1, 2]`: the position of each patch's first key
  std::int64_t side;
};

/// Multiplies each group with its patch, and writes the windows to `out` `[G, Q, samples]`. `keys`
/// have a border of zeros, which stands for all positions outside the map.
void correlate_patches(const PatchGroups& groups, const at::Tensor& keys, std::int64_t radius,
                       const at::Tensor& out) {
  const std::int64_t side = groups.side, rows = keys.size(1), cols = keys.size(2);
  const at::Tensor spans =
      groups.corners.to(at::kLong).mT() + at::arange(1, side + 1, groups.images.options());
  const at::Tensor columns = spans.select(1, 0).clamp(0, cols - 1).unsqueeze(1);
  const at::Tensor row_starts =
      (groups.images.unsqueeze(1) * rows + spans.select(1, 1).clamp(0, rows - 1)).unsqueeze(2) *
      cols;
  const at::Tensor centres = groups.centres - groups.corners;
  const WindowSampler sample(side, side, radius, keys.options());

  const std::int64_t budget =
      keys.is_cpu() ? kPatchBytesPerThread * at::get_num_threads() : kPatchBytesOnGpu;
  const std::int64_t group_bytes = 4 * side * side * (keys.size(3) + out.size(1));
  const std::int64_t step = at::ceil_div(budget, group_bytes);
  for (std::int64_t first = 0; first < out.size(0); first += step) {
    const auto part = [&](const at::Tensor& all) { return all.slice(0, first, first + step); };
    const at::Tensor indices = (part(row_starts) + part(columns)).flatten();
    const at::Tensor patches =
        keys.flatten(0, 2).index_select(0, indices).unflatten(0, {-1, side * side});
    const at::Tensor products = at::bmm(part(groups.queries), patches.mT());
    part(out).copy_(
        sample(products.view({-1, 1, side, side}), part(centres).flatten(0, 1)).view_as(part(out)));
  }
}

/// Looks up one level, with the shapes of `PatchGroups`. Each tile shares a patch of `side` keys
/// around its mean position. A query whose window leaves that patch then gets one of its own.
void correlate_tiles(const at::Tensor& queries, const at::Tensor& centres, const at::Tensor& keys,
                     std::int64_t side, std::int64_t radius, const at::Tensor& out) {
  const at::Tensor images = at::arange(keys.size(0), keys.options().dtype(at::kLong))
                                .unsqueeze(1)
                                .expand({-1, queries.size(0) / keys.size(0)})
                                .flatten();
  const double half = static_cast<double>(side - 1) / 2;
  const at::Tensor corners = (centres.mean(1, /*keepdim=*/true) - half).round();
  correlate_patches({queries, centres, images, corners, side}, keys, radius, out);

  const at::Tensor reach = (centres - corners - half).abs().amax(2) + radius;
  const at::Tensor outliers = (reach > half).flatten().nonzero().flatten();
  if (outliers.numel() == 0) return;
  const auto alone = [&](const at::Tensor& tiles) {
    return tiles.flatten(0, 1).index_select(0, outliers).unsqueeze(1);
  };
  const at::Tensor own_centres = alone(centres);
  const at::Tensor own_images = images.index_select(0, outliers.div(queries.size(1), "floor"));
  const at::Tensor windows = at::empty({outliers.numel(), 1, out.size(2)}, out.options());
  correlate_patches(
      {alone(queries), own_centres, own_images, own_centres.floor() - radius, 2 * radius + 2}, keys,
      radius, windows);
  out.view({-1, 1, out.size(2)}).index_copy_(0, outliers, windows);
}

}  // namespace

std::int64_t volume_bytes(std::int64_t rows, std::int64_t cols, std::int64_t levels) {
  std::int64_t positions = 0;
  for (std::int64_t level = 0; level < levels; ++level) {
    positions += (rows >> level) * (cols >> level);
  }
  return 4 * rows * cols * positions;
}

Correlation::Correlation(const at::Tensor& queries, const at::Tensor& keys, std::int64_t levels,
                         std::int64_t radius, std::int64_t most_bytes)
    : radius_(radius) {
  const at::Tensor scaled = queries / std::sqrt(static_cast<double>(queries.size(1)));
  const bool fits = keys.size(0) * volume_bytes(keys.size(2), keys.size(3), levels) <= most_bytes;
  if (!fits) query_tiles_ = to_query_tiles(scaled);
  // Pooling the keys equals pooling their products, as the paper does.
  at::Tensor pooled = keys;
  for (std::int64_t level = 0; level < levels; ++level) {
    if (level > 0) pooled = at::avg_pool2d(pooled, {2, 2}, {2, 2});
    if (fits) {
      volumes_.push_back(at::bmm(scaled.flatten(2).mT(), pooled.flatten(2))
                             .view({-1, 1, pooled.size(2), pooled.size(3)}));
    } else {
      keys_.push_back(at::constant_pad_nd(pooled.movedim(1, -1), {0, 0, 1, 1, 1, 1}).contiguous());
    }
  }
}

at::Tensor Correlation::lookup(const at::Tensor& coords) const {
  const std::int64_t rows = coords.size(2), cols = coords.size(3);
  const at::Tensor finite = coords.nan_to_num(kFarOutside).clamp(-kFarOutside, kFarOutside);
  if (!volumes_.empty()) {
    const at::Tensor centres = finite.movedim(1, -1).flatten(0, 2);
    std::vector<at::Tensor> windows(volumes_.size());
    for (std::size_t level = 0; level < volumes_.size(); ++level) {
      const at::Tensor& volume = volumes_[level];
      const WindowSampler sample(volume.size(2), volume.size(3), radius_, volume.options());
      windows[level] = sample(volume, centres / (1 << level));
    }
    return at::cat(windows, 1).unflatten(0, {-1, rows, cols}).movedim(-1, 1);
  }
  const at::Tensor centres = to_query_tiles(finite);
  const std::int64_t samples = (2 * radius_ + 1) * (2 * radius_ + 1);
  const at::Tensor out =
      at::empty({centres.size(0), centres.size(1), std::ssize(keys_) * samples}, centres.options());
  const std::vector<at::Tensor> windows = out.split(samples, 2);
  for (std::size_t level = 0; level < keys_.size(); ++level) {
    const std::int64_t side = (kQueryTile >> level) + 2 * radius_ + kPatchSlack;
    correlate_tiles(query_tiles_, centres / (1 << level), keys_[level], side, radius_,
                    windows[level]);
  }
  return from_query_tiles(out, rows, cols);
}

}  // namespace oasis::flow
