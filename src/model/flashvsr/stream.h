#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "frame_ops/color/color_fix.h"
#include "model/flashvsr/flashvsr.h"
#include "model/flashvsr/pillow_bicubic.h"

namespace oasis::flashvsr {

struct StreamOptions {
  /// See `merge_runs`: 1, 2 or 4; none: the model's own.
  std::optional<std::int64_t> repeats;
  std::optional<frame_ops::ColorFix> color_fix;  ///< none: the one that the model recommends
};

/// Throws `oasis::Error` (usage) for an unknown colour correction.
StreamOptions stream_options(const model::SceneSettings& settings);

/// The model takes multiples of 128 pixels, and its tiles share as many.
inline constexpr model::ClipRules kTileRules{
    .size_step = 32, .min_size = 32, .tile_overlap = 32, .corrects_colors = true};

/// One video of any size and length through a model: frames go in one by one and come out in order,
/// none missing, as soon as their chunk is done. What is held does not grow with the length.
class Stream {
 public:
  /// The model, which must outlive this, forgets what it has seen.
  Stream(FlashVsr& model, const StreamOptions& options);

  /// The next frame `[3, h, w]`, black 0 and white 1 -> the frames that are finished now, each `[3,
  /// 4h, 4w]`, float32 on the model's device, not clamped.
  std::vector<at::Tensor> push(const at::Tensor& frame);

  /// The video is over -> the rest of its frames.
  std::vector<at::Tensor> end();

 private:
  /// Gives the model one frame at its size; what that finishes goes to `finished`.
  void feed(const at::Tensor& lq, std::vector<at::Tensor>& finished);

  FlashVsr& model_;
  std::int64_t repeats_;
  frame_ops::ColorFix color_fix_;
  std::optional<PillowBicubic> enlarging_;
  std::int64_t height_ = 0;  ///< of the result; the model sees it padded
  std::int64_t width_ = 0;
  std::int64_t pushed_ = 0;
  std::int64_t finished_ = 0;
  std::vector<at::Tensor> waiting_;  ///< bytes `[3, H, W]` of the chunk that is not full yet
  at::Tensor last_;
  /// 1, or NaN once an input has held NaN, which its bytes cannot. The results are offset by it, so
  /// the check of the output finds the failure of a model that ran before this one.
  at::Tensor one_;
};

}  // namespace oasis::flashvsr
