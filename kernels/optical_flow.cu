#include "kernels/optical_flow.h"

#include <device_intrinsics.h>

#include <cmath>
#include <stdexcept>
#include <string>
#include <vector>

#include "kernels/inverse_search_plan.h"
#include "kernels/pixel_grid.h"
#include "kernels/upscaled_pixel.h"

namespace oasis::kernels {
namespace inverse_search {
namespace {

using pixel_grid::blocks_for;
using pixel_grid::own_pixel;
using pixel_grid::Pixel;

/// Eight lanes process one patch, one column each, so that their reads are coalesced.
constexpr int kPatchThreads = 128;
constexpr int kPatchesPerBlock = kPatchThreads / kSide;

OASIS_DEVICE int inside(int i, int size) { return i < 0 ? 0 : (i < size ? i : size - 1); }

/// A single-channel image. Reads outside it return the nearest edge pixel.
struct Image {
  const float* pixels;
  int height, width;

  OASIS_DEVICE Image of_pair(int pair) const {
    return {pixels + static_cast<std::int64_t>(pair) * height * width, height, width};
  }
  OASIS_DEVICE float at(int y, int x) const {
    return pixels[static_cast<std::int64_t>(inside(y, height)) * width + inside(x, width)];
  }
};

struct Motion {
  float x, y;
};

/// A patch's final motion, and the mean brightness of the other image minus that of the patch.
struct Match {
  Motion motion;
  float brightness;
};

/// One level of the pyramid, for all pairs. Arrays of patches are `[pairs, rows, columns]`.
struct Level {
  Image here, there;
  int rows, columns;
  const float* coarser_flow;  ///< `[pairs, 2, height / 2, width / 2]`; null at the coarsest level
  Motion* descended;          ///< patch motions after the first half of the descent steps
  Motion* exchanged;          ///< patch motions after propagation between rows
  Match* matches;
  float* flow;  ///< `[pairs, 2, height, width]`

  OASIS_DEVICE std::int64_t patch_index(int pair, int row, int column) const {
    return (static_cast<std::int64_t>(pair) * rows + row) * columns + column;
  }
};

/// An image shifted by a motion, interpolated bilinearly.
class ShiftedImage {
 public:
  OASIS_DEVICE ShiftedImage(const Image& image, const Motion& motion) : image_(image) {
    constexpr float far = 1 << 20;  // clamps any motion, even NaN, to the range of an int
    const float x = floorf(motion.x), y = floorf(motion.y);
    dx_ = static_cast<int>(fminf(fmaxf(x, -far), far));
    dy_ = static_cast<int>(fminf(fmaxf(y, -far), far));
    right_ = motion.x - x;
    down_ = motion.y - y;
  }

  /// Reads `count` pixels of one column, starting at (y, x) and going down.
  template <int count>
  OASIS_DEVICE void read_column(int y, int x, float (&values)[count]) const {
    float upper = in_row(y + dy_, x + dx_);
    OASIS_UNROLL for (int i = 0; i < count; ++i) {
      const float lower = in_row(y + dy_ + i + 1, x + dx_);
      values[i] = upper + down_ * (lower - upper);
      upper = lower;
    }
  }

 private:
  OASIS_DEVICE float in_row(int y, int x) const {
    const float left = image_.at(y, x);
    return left + right_ * (image_.at(y, x + 1) - left);
  }

  Image image_;
  int dx_, dy_;
  float right_, down_;
};

// The functions below that sum over a patch use warp shuffles, so all lanes must call them.

OASIS_DEVICE float patch_sum(float value) {
  OASIS_UNROLL for (int mask = kSide / 2; mask > 0; mask /= 2) value += shfl_xor(value, mask);
  return value;
}

OASIS_DEVICE float patch_dot(const float (&a)[kSide], const float (&b)[kSide]) {
  float sum = 0;
  OASIS_UNROLL for (int i = 0; i < kSide; ++i) sum += a[i] * b[i];
  return patch_sum(sum);
}

/// Subtracts the patch's mean from `values`, and returns the mean.
OASIS_DEVICE float centre(float (&values)[kSide]) {
  float sum = 0;
  OASIS_UNROLL for (int i = 0; i < kSide; ++i) sum += values[i];
  const float mean = patch_sum(sum) / kArea;
  OASIS_UNROLL for (int i = 0; i < kSide; ++i) values[i] -= mean;
  return mean;
}

struct PatchIndex {
  int pair, row, column;
  bool stores;  ///< true for the one lane per patch that writes the result
};

/// Returns this lane's patch. Surplus lanes repeat the last patch, because they must take part in
/// the warp shuffles.
OASIS_DEVICE PatchIndex own_patch(const Level& level) {
  const Index3 block = block_index();
  const int count = level.rows * level.columns;
  const int wanted = block.x * kPatchesPerBlock + thread_index() / kSide;
  const int patch = inside(wanted, count);
  return {block.y, patch / level.columns, patch % level.columns,
          wanted < count && thread_index() % kSide == 0};
}

/// The column of a patch that one lane holds in registers.
class Patch {
 public:
  OASIS_DEVICE Patch(const Level& level, const PatchIndex& site)
      : here_(level.here.of_pair(site.pair)),
        there_(level.there.of_pair(site.pair)),
        top_(kStride * site.row),
        x_(kStride * site.column + thread_index() % kSide) {
    OASIS_UNROLL for (int i = 0; i < kSide; ++i) pixels_[i] = here_.at(top_ + i, x_);
  }

  /// Returns the sum of squared differences from the other image, ignoring a brightness offset.
  OASIS_DEVICE float cost(const Motion& motion) const {
    float errors[kSide];
    errors_at(motion, errors);
    centre(errors);
    return patch_dot(errors, errors);
  }

  OASIS_DEVICE Match match(const Motion& motion) const {
    float errors[kSide];
    errors_at(motion, errors);
    return {motion, centre(errors)};
  }

  OASIS_DEVICE Motion better_of(const Motion& own, const Motion& other) const {
    const float own_cost = cost(own), other_cost = cost(other);
    return other_cost < own_cost ? other : own;
  }

  /// Runs half of the Gauss-Newton steps. The gradients are made zero-mean, so a brightness offset
  /// has no effect.
  OASIS_DEVICE Motion descend(Motion motion) const {
    float across[kSide], down[kSide];
    OASIS_UNROLL for (int i = 0; i < kSide; ++i) {
      across[i] = (here_.at(top_ + i, x_ + 1) - here_.at(top_ + i, x_ - 1)) / 2;
      down[i] = (here_.at(top_ + i + 1, x_) - here_.at(top_ + i - 1, x_)) / 2;
    }
    centre(across);
    centre(down);
    // Adding kArea damps the step, so a textureless patch keeps the motion of the coarser level.
    const float xx = patch_dot(across, across) + kArea, yy = patch_dot(down, down) + kArea;
    const float xy = patch_dot(across, down), inverse = 1 / (xx * yy - xy * xy);
    for (int step = 0; step < kSteps / 2; ++step) {
      float errors[kSide];
      errors_at(motion, errors);
      const float x = patch_dot(errors, across), y = patch_dot(errors, down);
      motion = {motion.x - inverse * (yy * x - xy * y), motion.y - inverse * (xx * y - xy * x)};
    }
    return motion;
  }

 private:
  OASIS_DEVICE void errors_at(const Motion& motion, float (&errors)[kSide]) const {
    ShiftedImage(there_, motion).read_column(top_, x_, errors);
    OASIS_UNROLL for (int i = 0; i < kSide; ++i) errors[i] -= pixels_[i];
  }

  Image here_, there_;
  int top_, x_;
  float pixels_[kSide];
};

/// Returns the motion at (y, x) of `flow` `[pairs, 2, height, width]` after upscaling by `scale`.
OASIS_DEVICE Motion upscaled(const float* flow, int scale, int height, int width, int pair, int y,
                             int x) {
  const UpscaledPixel pixel(y, x, scale, height, width);
  const auto factor = static_cast<float>(scale);
  return {factor * pixel.of(flow, 2 * pair), factor * pixel.of(flow, 2 * pair + 1)};
}

OASIS_DEVICE Motion start_of(const Level& level, const PatchIndex& site) {
  if (level.coarser_flow == nullptr) return {0, 0};
  return upscaled(level.coarser_flow, 2, level.here.height / 2, level.here.width / 2, site.pair,
                  kStride * site.row + kSide / 2, kStride * site.column + kSide / 2);
}

/// Returns the neighbouring patch at offset (`rows`, `columns`), each -1, 0 or 1. The grid wraps
/// around.
OASIS_DEVICE PatchIndex beside(const Level& level, const PatchIndex& site, int rows, int columns) {
  return {site.pair, (site.row + rows + level.rows) % level.rows,
          (site.column + columns + level.columns) % level.columns, false};
}

/// Propagates motion along one axis in two rounds: each patch adopts the next patch's motion if
/// that fits better, and then likewise the previous patch's. The previous patch's first round is
/// recomputed here, which saves a kernel launch.
OASIS_DEVICE Motion exchanged(const Level& level, const Motion* motions, const Patch& patch,
                              const PatchIndex& site, int rows, int columns) {
  const auto motion_of = [&](const PatchIndex& p) {
    return motions[level.patch_index(p.pair, p.row, p.column)];
  };
  const PatchIndex before = beside(level, site, -rows, -columns);
  const Motion own = motion_of(site);
  const Motion offered = Patch(level, before).better_of(motion_of(before), own);
  return patch.better_of(patch.better_of(own, motion_of(beside(level, site, rows, columns))),
                         offered);
}

OASIS_KERNEL(kPatchThreads) void descend_kernel(Level level) {
  const PatchIndex site = own_patch(level);
  const Motion motion = Patch(level, site).descend(start_of(level, site));
  if (site.stores) level.descended[level.patch_index(site.pair, site.row, site.column)] = motion;
}

OASIS_KERNEL(kPatchThreads) void exchange_kernel(Level level) {
  const PatchIndex site = own_patch(level);
  const Motion motion = exchanged(level, level.descended, Patch(level, site), site, 1, 0);
  if (site.stores) level.exchanged[level.patch_index(site.pair, site.row, site.column)] = motion;
}

/// Propagates motion between columns and runs the second half of the descent steps. A patch that
/// has moved by more than its side length has diverged, and is reset to its initial motion.
OASIS_KERNEL(kPatchThreads) void settle_kernel(Level level) {
  const PatchIndex site = own_patch(level);
  const Patch patch(level, site);
  const Motion found = patch.descend(exchanged(level, level.exchanged, patch, site, 0, 1));
  const Motion start = start_of(level, site);
  const float dx = found.x - start.x, dy = found.y - start.y;
  const Match match = patch.match(dx * dx + dy * dy > kArea ? start : found);
  if (site.stores) level.matches[level.patch_index(site.pair, site.row, site.column)] = match;
}

OASIS_DEVICE void store_motion(float* flow, int height, int width, const Pixel& p,
                               const Motion& motion) {
  const std::int64_t plane = static_cast<std::int64_t>(height) * width;
  float* first = flow + 2 * p.plane * plane + static_cast<std::int64_t>(p.y) * width + p.x;
  first[0] = motion.x;
  first[plane] = motion.y;
}

/// Computes each pixel's flow as the mean motion of the up to four patches that cover it, weighted
/// by the inverse of their photometric error at that pixel.
OASIS_KERNEL(pixel_grid::kThreads) void densify_kernel(Level level) {
  const Pixel p = own_pixel();
  if (!p.within(level.here.height, level.here.width)) return;
  const float here = level.here.of_pair(p.plane).at(p.y, p.x);
  Motion sum{0, 0};
  float weights = 0;
  OASIS_UNROLL for (int i = 0; i < 4; ++i) {
    const int row = p.y / kStride - i / 2, column = p.x / kStride - i % 2;
    if (row < 0 || column < 0 || row >= level.rows || column >= level.columns) continue;
    const Match match = level.matches[level.patch_index(p.plane, row, column)];
    float seen[1];
    ShiftedImage(level.there.of_pair(p.plane), match.motion).read_column(p.y, p.x, seen);
    const float weight = 1 / fmaxf(1, fabsf(seen[0] - here - match.brightness));
    sum = {sum.x + weight * match.motion.x, sum.y + weight * match.motion.y};
    weights += weight;
  }
  store_motion(level.flow, level.here.height, level.here.width, p,
               {sum.x / weights, sum.y / weights});
}

/// Downscales both images into `[2, pairs, height, width]` by averaging `by` x `by` pixels (`by` is
/// 1 or 2). Reads beyond the edges are clamped, which pads the frame.
OASIS_KERNEL(pixel_grid::kThreads)
void reduce_kernel(Image here, Image there, int pairs, int by, float* out, int height, int width) {
  const Pixel p = own_pixel();
  if (!p.within(height, width)) return;
  const Image image = p.plane < pairs ? here.of_pair(p.plane) : there.of_pair(p.plane - pairs);
  const int y = by * p.y, x = by * p.x, d = by - 1;
  out[(static_cast<std::int64_t>(p.plane) * height + p.y) * width + p.x] =
      (image.at(y, x) + image.at(y, x + d) + image.at(y + d, x) + image.at(y + d, x + d)) / 4;
}

OASIS_KERNEL(pixel_grid::kThreads)
void upscale_kernel(Level finest, int scale, float* flow, int height, int width) {
  const Pixel p = own_pixel();
  if (!p.within(height, width)) return;
  store_motion(
      flow, height, width, p,
      upscaled(finest.flow, scale, finest.here.height, finest.here.width, p.plane, p.y, p.x));
}

/// The dimensions of a pyramid level, and its numbers of pixels and patches over all pairs.
struct LevelSizes {
  int height, width, rows, columns;
  std::int64_t pixels, patches;

  LevelSizes(const Pyramid& pyramid, int level, std::int64_t pairs)
      : height(pyramid.height >> level),
        width(pyramid.width >> level),
        rows(height / kStride - 1),
        columns(width / kStride - 1),
        pixels(pairs * height * width),
        patches(pairs * rows * columns) {}

  /// Returns the workspace size: two images, the flow, and two `Motion`s and a `Match` per patch.
  std::int64_t floats() const { return 4 * pixels + 7 * patches; }
};

/// Lays out the workspace and queues the downscaling for all levels. Returns them finest first.
std::vector<Level> build_pyramid(const FlowProblem& problem, Stream stream) {
  const Pyramid pyramid = pyramid_for(problem.height, problem.width, problem.reduction);
  Image here{problem.here, problem.height, problem.width};
  Image there{problem.there, problem.height, problem.width};
  std::vector<Level> levels;
  float* images = problem.workspace;
  for (int i = 1; i <= pyramid.levels; ++i) {
    const LevelSizes sizes(pyramid, i, problem.pairs);
    launch("flow_reduce", blocks_for(sizes.height, sizes.width, 2 * problem.pairs),
           pixel_grid::kThreads, 0, stream, reduce_kernel, here, there, problem.pairs,
           i == 1 ? problem.reduction : 2, images, sizes.height, sizes.width);
    here = {images, sizes.height, sizes.width};
    there = {images + sizes.pixels, sizes.height, sizes.width};
    float* flow = images + 2 * sizes.pixels;
    auto* motions = reinterpret_cast<Motion*>(flow + 2 * sizes.pixels);
    if (!levels.empty()) levels.back().coarser_flow = flow;
    levels.push_back({here, there, sizes.rows, sizes.columns, nullptr, motions,
                      motions + sizes.patches,
                      reinterpret_cast<Match*>(motions + 2 * sizes.patches), flow});
    images += sizes.floats();
  }
  return levels;
}

void search(const FlowProblem& problem, Stream stream) {
  const std::vector<Level> levels = build_pyramid(problem, stream);
  for (auto level = levels.rbegin(); level != levels.rend(); ++level) {
    const Index3 patches{(level->rows * level->columns + kPatchesPerBlock - 1) / kPatchesPerBlock,
                         problem.pairs};
    launch("flow_descend", patches, kPatchThreads, 0, stream, descend_kernel, *level);
    launch("flow_exchange", patches, kPatchThreads, 0, stream, exchange_kernel, *level);
    launch("flow_settle", patches, kPatchThreads, 0, stream, settle_kernel, *level);
    launch("flow_densify", blocks_for(level->here.height, level->here.width, problem.pairs),
           pixel_grid::kThreads, 0, stream, densify_kernel, *level);
  }
  launch("flow_upscale", blocks_for(problem.height, problem.width, problem.pairs),
         pixel_grid::kThreads, 0, stream, upscale_kernel, levels.front(), problem.reduction,
         problem.flow, problem.height, problem.width);
}

}  // namespace
}  // namespace inverse_search

std::int64_t optical_flow_workspace(const FlowProblem& problem) {
  const auto pyramid =
      inverse_search::pyramid_for(problem.height, problem.width, problem.reduction);
  std::int64_t floats = 0;
  for (int level = 1; level <= pyramid.levels; ++level) {
    floats += inverse_search::LevelSizes(pyramid, level, problem.pairs).floats();
  }
  return floats;
}

void optical_flow(const FlowProblem& problem, Stream stream) {
  if (problem.height < kLeastFlowSide || problem.width < kLeastFlowSide ||
      problem.pairs > kMostFlowPairs) {
    throw std::runtime_error("optical_flow: " + std::to_string(problem.pairs) + " pairs of " +
                             std::to_string(problem.width) + "x" + std::to_string(problem.height) +
                             "; it takes up to " + std::to_string(kMostFlowPairs) +
                             " with sides from " + std::to_string(kLeastFlowSide));
  }
  inverse_search::search(problem, stream);
}

}  // namespace oasis::kernels
