#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "frame_ops/temporal/stabilise.h"

namespace oasis::infer {

/// Removes the flicker of an upscaler that hallucinates other detail in every frame, without
/// carrying over anything that has changed in the source (docs/temporal-consistency.md).
///
/// It keeps running averages of the source frames and of the outputs, with the same motion and the
/// same weights. The source average therefore tells what the output average shows, and the output
/// average is trusted only where the source average still matches the new source frame. What is
/// carried over is clamped to the new frame's neighbourhood, as in temporal anti-aliasing. The
/// contrast that averaging takes from detail is restored (after Heitz and Neyret 2018,
/// "High-Performance By-Example Noise using a Histogram-Preserving Blending Operator"). Where
/// the result has drifted from the source, it gives way to the network's own frame.
///
/// Looks at no later frame, and never waits for a GPU.
class Stabiliser {
 public:
  /// All that later frames depend on; undefined at the start of a scene.
  using History = frame_ops::StabiliserHistory;

  /// `scale`: of the upscaler, 1 or more.
  explicit Stabiliser(std::int64_t scale) : scale_(scale) {}

  /// A source frame `[3, h, w]` in [0, 1] and its upscaled frame `[3, scale * h, scale * w]` -> the
  /// stabilised frame, in [0, 1]. The first frame of a scene is only clamped. The source and the
  /// result are kept, and must not be written to afterwards.
  at::Tensor push(const at::Tensor& source, const at::Tensor& upscaled);

  /// A new scene begins: nothing of the last one is used.
  void reset() { history_ = {}; }

  const History& history() const { return history_; }
  void restore(const History& history) { history_ = history; }

 private:
  std::int64_t scale_;
  History history_;
};

}  // namespace oasis::infer
