#pragma once

#include <cstdint>
#include <functional>

#include "infer/image_bands.h"
#include "media/image/photo_reader.h"
#include "media/image/photo_writer.h"

namespace oasis::jobs {

/// Upscales a photo and writes its rows; the caller calls `writer.finish()`. Alpha is upscaled by
/// the same model, or composited over white if `format` has no alpha. `settings.output` must be the
/// size of `format`. `progress` receives the number of finished rows. Returns the seconds spent
/// writing, which mostly overlap with inference.
double upscale_photo(infer::SceneModel& model, const model::ClipRules& rules, media::Photo& photo,
                     const infer::UpscaleSettings& settings, const media::PhotoFormat& format,
                     media::PhotoWriter& writer, const std::function<void(std::int64_t)>& progress);

}  // namespace oasis::jobs
