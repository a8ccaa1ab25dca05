#pragma once

#include "oasis/infer/upscaler.h"

namespace oasis::jobs {

/// How the user wants frames to be upscaled, whatever the model and the source.
struct UpscaleRequest {
  infer::SceneSettings scene = {};
  bool keep_chunk = false;  ///< The user set the chunk or overlap of `scene` explicitly.
  infer::Size tile = {};    ///< The tile size in pixels of the model's output; 0: as in `scene`.
  /// `source_colors` is the default colour correction; `scene.color_fix` replaces it if set.
  infer::UpscaleSettings frames = {.output = {}, .source_colors = true};
};

}  // namespace oasis::jobs
