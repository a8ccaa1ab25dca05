#pragma once

#include "media/native_frames.h"
#include "oasis/infer/upscaler.h"

namespace oasis::infer {

/// `upscale_frames` on frames in the formats of decoder and encoder. YUV is converted on the
/// model's device.
UpscaleReport upscale_native_frames(SceneModel& model, const media::NativeSource& source,
                                    const media::NativeSink& sink, const UpscaleSettings& settings,
                                    const FrameProgress& progress = {});

}  // namespace oasis::infer
