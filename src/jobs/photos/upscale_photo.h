#pragma once

#include <cstdint>
#include <functional>

#include "infer/image_bands.h"
#include "media/image/photo_reader.h"
#include "media/image/photo_writer.h"

namespace oasis::jobs {

/// Enlarges a photo and writes it, all but `writer.finish()`. Its opacity is enlarged by the same
/// model; where `format` has none, the photo lies on white. `settings.output` is the size of
/// `format`. `progress` gets the number of rows that are done. Returns the seconds that writing
/// took, most of them beside the model's work.
double upscale_photo(infer::SceneModel& model, const model::ClipRules& rules, media::Photo& photo,
                     const infer::UpscaleSettings& settings, const media::PhotoFormat& format,
                     media::PhotoWriter& writer, const std::function<void(std::int64_t)>& progress);

}  // namespace oasis::jobs
