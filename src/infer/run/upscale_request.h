#pragma once

#include <cstdint>

#include "oasis/infer/upscaler.h"

namespace oasis::infer {

/// How the user wants frames to be upscaled, whatever the model and the source.
struct UpscaleRequest {
  SceneSettings scene = {};
  bool keep_chunk = false;  ///< The user set the chunk or overlap of `scene` explicitly.
  Size tile = {};           ///< The tile size in pixels of the model's output; 0: as in `scene`.
  /// `source_colors` is the default colour correction; `scene.color_fix` replaces it if set.
  UpscaleSettings frames = {.output = {}, .source_colors = true};
};

/// Both sides divided by `divisor`, rounded up.
inline Size divided_up(Size size, std::int64_t divisor) {
  return {(size.width + divisor - 1) / divisor, (size.height + divisor - 1) / divisor};
}

}  // namespace oasis::infer
