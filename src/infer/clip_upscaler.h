#pragma once

#include <ATen/core/Tensor.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "infer/capabilities.h"
#include "infer/memory/clip_result.h"
#include "infer/memory/model_plans.h"
#include "oasis/infer/scene_model.h"
#include "oasis/model/clip_model.h"

namespace oasis::infer {

/// How `ClipUpscaler` cuts frames.
struct Tiling {
  Size tile = {};            ///< in source pixels; 0: whole frames
  std::int64_t overlap = 0;  ///< the model's rules may ask for more
  bool shrinks = false;      ///< tiles are no larger than their number requires
  bool on_host = false;      ///< upscaled tiles wait in host RAM
  Size dit_tile = {};        ///< see `ModelPlan::dit_tile`
  std::int64_t dit_overlap = overlap;
};

Tiling tiling_of(const SceneSettings& settings, const ModelPlan& plan);

/// Smallest `frame_step * n + 1` that holds `count` frames, `count` >= 1.
std::int64_t padded_length(std::int64_t count, std::int64_t frame_step);

/// Gives clips to a model by the model's rules: cuts frames into tiles, and pads sizes and lengths
/// by repeating edge pixels and last frames.
class ClipUpscaler {
 public:
  ClipUpscaler(model::ClipModel& model, const Tiling& tiling);

  /// Frames `[3, h, w]`, float32, black 0 and white 1, given to the model with the last one
  /// repeated up to `padded` frames. The result blends them on the device that they came from.
  ClipResult upscale_tiles(std::vector<at::Tensor> frames, std::int64_t padded);

  /// The same for a whole clip: `[3, F, h, w]` -> `[3, F, H, W]`, not clamped.
  at::Tensor upscale(const at::Tensor& frames, std::int64_t padded);

  c10::Device device() const { return model_.device(); }

  ModelWork work() const {
    return {clips_, std::max(layout_.tiles.count(), dit_tiles_), model_.times()};
  }

 private:
  void lay_out(Size frame, c10::Device home);
  /// The latent of the whole padded clip, blended from tiles of `Tiling::dit_tile`.
  at::Tensor whole_latent(const std::vector<at::Tensor>& frames);

  model::ClipModel& model_;
  model::LatentModel* stages_ = Capabilities(model_).latent;  ///< needed with `Tiling::dit_tile`
  Tiling tiling_;
  ClipResult::Layout layout_;  ///< of the last clip
  std::int64_t dit_tiles_ = 0;  ///< of the last clip, with `Tiling::dit_tile`
  std::int64_t clips_ = 0;
};

}  // namespace oasis::infer
