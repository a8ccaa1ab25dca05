#include "frame_ops/temporal/inverse_search.h"

#include <ATen/ATen.h>

#include <utility>
#include <vector>

#include "frame_ops/custom_kernels.h"
#include "kernels/inverse_search_plan.h"

namespace oasis::frame_ops {
namespace {

constexpr std::int64_t kSide = kernels::inverse_search::kSide;
constexpr std::int64_t kStride = kernels::inverse_search::kStride;
using kernels::inverse_search::kArea;
using kernels::inverse_search::kSteps;

/// Patches of `[N, 1, H, W]`, H and W multiples of `kStride`: `[N, 64, patches]`.
at::Tensor patches_of(const at::Tensor& picture) {
  return at::im2col(picture, {kSide, kSide}, {1, 1}, {0, 0}, {kStride, kStride});
}

/// What patches say of their pixels, added up where they overlap: `[N, C, H, W]`.
at::Tensor spread(const at::Tensor& patches, std::int64_t height, std::int64_t width) {
  return at::col2im(patches, {height, width}, {kSide, kSide}, {1, 1}, {0, 0}, {kStride, kStride});
}

/// One level of the search: the patches of a picture, each with the place it is sought at.
class Level {
 public:
  Level(const at::Tensor& here, const at::Tensor& there)
      : there_(there), height_(here.size(2)), width_(here.size(3)) {
    const at::Tensor wide = at::pad(here, {1, 1, 1, 1}, "replicate");
    const auto difference = [&](std::int64_t axis) {
      const at::Tensor line = wide.narrow(5 - axis, 1, here.size(5 - axis));
      return (line.narrow(axis, 2, here.size(axis)) - line.narrow(axis, 0, here.size(axis))) / 2;
    };
    const auto centred = [](const at::Tensor& patches) {
      return patches - patches.mean(1, /*keepdim=*/true);
    };
    patches_ = centred(patches_of(here));
    gradient_ = at::stack({centred(patches_of(difference(3))), centred(patches_of(difference(2)))});
    const auto sum = [&](int a, int b) { return (gradient_[a] * gradient_[b]).sum(1); };
    // Damped: a patch without texture stays where the level above has put it.
    const at::Tensor xx = sum(0, 0) + kArea, xy = sum(0, 1), yy = sum(1, 1) + kArea;
    inverse_ = at::stack({yy, -xy, xx}) / (xx * yy - xy * xy);

    const auto options = here.options();
    const at::Tensor x = at::arange(width_, options).expand({1, 1, height_, width_});
    const at::Tensor y = at::arange(height_, options).view({-1, 1}).expand({1, 1, height_, width_});
    pixels_ = at::stack({patches_of(x), patches_of(y)}, -1);  // [1, 64, patches, 2]
    const auto scale = [&](std::int64_t side) { return at::full({}, 2.0 / (side - 1.0), options); };
    to_unit_ = at::stack({scale(width_), scale(height_)});
  }

  /// flow `[N, 2, H, W]` from the level above -> this level's.
  at::Tensor refine(const at::Tensor& flow) const {
    const auto middles = flow.slice(2, kSide / 2, height_ - kSide / 2 + 1, kStride)
                             .slice(3, kSide / 2, width_ - kSide / 2 + 1, kStride);
    const at::Tensor start = middles.flatten(2);  // [N, 2, patches]
    at::Tensor place = start;
    for (int step = 0; step < kSteps; ++step) {
      if (step == kSteps / 2) place = best_around(place);
      const at::Tensor error = error_at(place);
      const at::Tensor x = (error * gradient_[0]).sum(1), y = (error * gradient_[1]).sum(1);
      place = place -
              at::stack({inverse_[0] * x + inverse_[1] * y, inverse_[1] * x + inverse_[2] * y}, 1);
    }
    const at::Tensor lost = (place - start).square().sum(1, /*keepdim=*/true) > kArea;
    place = at::where(lost, start, place);
    const at::Tensor weight = 1 / error_at(place).abs().clamp_min(1);
    const at::Tensor sums = spread(at::cat({weight * place.select(1, 0).unsqueeze(1),
                                            weight * place.select(1, 1).unsqueeze(1), weight},
                                           1),
                                   height_, width_);
    return sums.narrow(1, 0, 2) / sums.narrow(1, 2, 1);
  }

 private:
  /// Each patch's place or that of a patch beside it, whichever fits it better.
  at::Tensor best_around(at::Tensor place) const {
    const std::int64_t rows = height_ / kStride - 1, cols = width_ / kStride - 1;
    at::Tensor least = error_at(place).square().sum(1, /*keepdim=*/true);
    for (const std::int64_t axis : {2, 3}) {
      for (const std::int64_t shift : {-1, 1}) {
        const at::Tensor other = place.unflatten(2, {rows, cols}).roll({shift}, {axis}).flatten(2);
        const at::Tensor error = error_at(other).square().sum(1, /*keepdim=*/true);
        place = at::where(error < least, other, place);
        least = at::minimum(error, least);
      }
    }
    return place;
  }

  /// What the patches differ by from the other picture at `place`, but for brightness.
  at::Tensor error_at(const at::Tensor& place) const {
    const at::Tensor grid =
        (pixels_ + place.transpose(1, 2).unsqueeze(1)).mul(to_unit_).sub(1);  // [N, 64, P, 2]
    const at::Tensor seen =
        at::grid_sampler_2d(there_, grid, /*bilinear*/ 0, /*border*/ 1, /*align_corners=*/true)
            .squeeze(1);
    return seen - seen.mean(1, /*keepdim=*/true) - patches_;
  }

  at::Tensor there_;
  std::int64_t height_, width_;
  at::Tensor patches_;   ///< [N, 64, patches]
  at::Tensor gradient_;  ///< [2, N, 64, patches], along x and y
  at::Tensor inverse_;   ///< [3, N, patches]: of the symmetric matrix of their products
  at::Tensor pixels_, to_unit_;
};

at::Tensor halve(const at::Tensor& picture) { return at::avg_pool2d(picture, {2, 2}, {2, 2}); }

at::Tensor enlarge(const at::Tensor& flow) {
  return at::upsample_bilinear2d(flow, {2 * flow.size(2), 2 * flow.size(3)},
                                 /*align_corners=*/false) *
         2;
}

}  // namespace

at::Tensor inverse_search(const at::Tensor& here, const at::Tensor& there, int reduction) {
  TORCH_CHECK(reduction == 1 || reduction == 2);
  if (auto fused = try_inverse_search(here, there, reduction)) return *fused;
  return inverse_search_by_operators(here, there, reduction);
}

at::Tensor inverse_search_by_operators(const at::Tensor& here, const at::Tensor& there,
                                       int reduction) {
  const std::int64_t height = here.size(2), width = here.size(3);
  const auto plan = kernels::inverse_search::pyramid_for(static_cast<int>(height),
                                                         static_cast<int>(width), reduction);
  const auto finest = [&](const at::Tensor& image) {
    const at::Tensor padded = at::pad(
        image, {0, plan.width / 2 * reduction - width, 0, plan.height / 2 * reduction - height},
        "replicate");
    return reduction == 2 ? halve(padded) : padded;
  };
  std::vector<std::pair<at::Tensor, at::Tensor>> pyramid = {{finest(here), finest(there)}};
  for (int level = 1; level < plan.levels; ++level) {
    pyramid.emplace_back(halve(pyramid.back().first), halve(pyramid.back().second));
  }
  const auto& top = pyramid.back().first;
  at::Tensor flow = at::zeros({here.size(0), 2, top.size(2) / 2, top.size(3) / 2}, here.options());
  for (auto level = pyramid.rbegin(); level != pyramid.rend(); ++level) {
    flow = Level(level->first, level->second).refine(enlarge(flow));
  }
  return (reduction == 2 ? enlarge(flow) : flow).narrow(2, 0, height).narrow(3, 0, width);
}

}  // namespace oasis::frame_ops
