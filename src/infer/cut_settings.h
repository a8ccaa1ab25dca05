#pragma once

#include "media/scene_cut.h"
#include "oasis/media/video_info.h"

namespace oasis::infer {

/// What makes a scene cut in images of these colours: PQ shows the same contrast in less of its
/// range.
inline media::SceneCutSettings cut_settings(const media::ColorInfo& color) {
  constexpr double pq_contrast = 0.6;
  media::SceneCutSettings settings;
  if (color.transfer == 16) {
    settings.least_difference *= pq_contrast;
    settings.least_histogram *= pq_contrast;
  }
  return settings;
}

}  // namespace oasis::infer
