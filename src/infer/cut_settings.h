#pragma once

#include "media/scene_cut.h"
#include "oasis/media/video_info.h"

namespace oasis::infer {

/// Scene cut thresholds for a video's transfer function. They are lower for PQ, which encodes the
/// same contrast in a smaller part of the signal range.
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
