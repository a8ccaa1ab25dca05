#pragma once

#include "oasis/infer/upscaler.h"

namespace oasis::jobs {

/// How the user wants frames to be upscaled, whatever the model and the source.
struct UpscaleRequest {
  infer::SceneSettings scene = {};
  bool keep_chunk = false;  ///< the chunk or overlap of `scene` was requested, and is no default
  infer::Size tile = {};    ///< in pixels of the model's output; 0: as in `scene`
  /// `scene.color_fix` takes the place of the source's colours.
  infer::UpscaleSettings frames = {.output = {}, .source_colors = true};
};

}  // namespace oasis::jobs
