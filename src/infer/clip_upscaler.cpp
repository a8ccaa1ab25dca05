#include "infer/clip_upscaler.h"

#include <ATen/ops/cat.h>
#include <ATen/ops/pad.h>
#include <ATen/ops/zeros.h>
#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <new>
#include <string>
#include <vector>

#include "core/interrupt.h"
#include "infer/resources.h"
#include "model/reflection_pad.h"
#include "model/tiles.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::infer {
namespace {

/// `[3, F, h, w]` -> `[1, 3, padded, H, W]` in [-1, 1], edges and last frame repeated.
at::Tensor prepare(const at::Tensor& frames, std::int64_t padded, Size size, bool reflects) {
  at::Tensor clip = frames.mul(2.0).sub_(1.0);
  const std::int64_t right = size.width - clip.size(3);
  const std::int64_t below = size.height - clip.size(2);
  if (right > 0 || below > 0) {
    clip = reflects ? model::reflection_padded(clip, right, below)
                    : at::pad(clip, {0, right, 0, below}, "replicate");
  }
  const std::int64_t missing = padded - clip.size(1);
  if (missing > 0) {
    const at::Tensor last = clip.narrow(1, clip.size(1) - 1, 1);
    clip = at::cat({clip, last.expand({-1, missing, -1, -1})}, 1);
  }
  return clip.unsqueeze(0);
}

/// Whether an exception means that there was not enough memory, on the host or a device.
bool is_out_of_memory(const std::exception& error) {
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return true;
  if (dynamic_cast<const c10::OutOfMemoryError*>(&error) != nullptr) return true;
  const std::string what = error.what();
  // Of CUDA, OpenCV, and LibTorch's allocator for the CPU.
  return std::ranges::any_of(
      std::array{"out of memory", "not enough memory", "can't allocate memory"},
      [&](const char* text) { return what.find(text) != std::string::npos; });
}

}  // namespace

ClipUpscaler::ClipUpscaler(model::ClipModel& model, const TileSettings& settings, bool tells_plan)
    : model_(model), settings_(settings), tells_plan_(tells_plan) {}

at::Tensor ClipUpscaler::upscale(const at::Tensor& frames, std::int64_t padded) {
  const model::ClipRules rules = model_.rules();
  const std::int64_t scale = rules.scale;
  const Size frame{frames.size(3), frames.size(2)};
  Size tile = settings_.tile;
  if (rules.per_pixel_local) {
    tile = {0, 0};
  } else if (tile == Size{}) {
    tile = choose_tile(model_, frame, padded, settings_.memory_budget);
  }
  if (largest_ != Size{}) tile = largest_;
  while (true) {
    const TilePlan plan = plan_tiles(frame, tile, std::max(settings_.overlap, rules.tile_overlap),
                                     rules.size_step, rules.min_size);
    const Size used{plan.cols.front().count, plan.rows.front().count};
    if (tells_plan_ && clips_ == 0 && plan.count() > 1) {
      constexpr double gigabyte = 1e9;
      log::info("plan: {} frame(s) at a time in {} tile(s) of {}x{}, about {:.1f} GB", padded,
                plan.count(), scale * used.width, scale * used.height,
                static_cast<double>(clip_bytes(model_, frame, used, padded)) / gigabyte);
    }
    try {
      const at::Tensor result =
          upscale_tiles(prepare(frames, padded, plan.padded, rules.reflects), plan);
      tiles_ = plan.count();
      ++clips_;
      return result.narrow(1, 0, frames.size(1))
          .narrow(2, 0, scale * frame.height)
          .narrow(3, 0, scale * frame.width)
          .add_(1.0)  // in place: nobody else holds the result, which may be large
          .mul_(0.5);
    } catch (const Error&) {
      throw;
    } catch (const std::exception& error) {
      if (!is_out_of_memory(error)) throw;
    }
    const Size smaller = halve_tile(used);
    if (smaller == used || rules.per_pixel_local) {
      throw Error(ExitCode::out_of_memory,
                  fmt::format("not enough memory for {} frames of {}x{}: choose a smaller --chunk "
                              "or --tile",
                              padded, used.width, used.height));
    }
    log::warn(
        "not enough memory for tiles of {}x{}: going on with --tile {}x{}, which would make "
        "the whole video alike",
        scale * used.width, scale * used.height, scale * smaller.width, scale * smaller.height);
    tile = largest_ = smaller;
  }
}

at::Tensor ClipUpscaler::upscale_tiles(const at::Tensor& clip, const TilePlan& plan) {
  if (plan.count() == 1) return model_.upscale(clip).squeeze(0);
  const std::int64_t scale = model_.scale();
  if (plan != weighted_) {
    weights_ = tile_weights(plan, device(), scale);
    weighted_ = plan;
  }
  at::Tensor sum = at::zeros(
      {3, clip.size(2), scale * plan.padded.height, scale * plan.padded.width}, clip.options());
  auto weight = weights_.begin();
  for (const Span& rows : plan.rows) {
    for (const Span& cols : plan.cols) {
      throw_if_interrupted();
      const at::Tensor input =
          clip.narrow(3, rows.first, rows.count).narrow(4, cols.first, cols.count).contiguous();
      sum.narrow(2, scale * rows.first, scale * rows.count)
          .narrow(3, scale * cols.first, scale * cols.count)
          .addcmul_(model_.upscale(input).squeeze(0), *weight++);
    }
  }
  return sum;
}

}  // namespace oasis::infer
