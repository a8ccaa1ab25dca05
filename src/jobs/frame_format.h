#pragma once

#include "jobs/size_request.h"
#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::jobs {

/// Resamples a frame with `infer::resize_frames`. SDR values are clamped to [0, 1].
void resize_frame(media::Frame& frame, Size size, const media::ColorInfo& color = {});

/// Returns `source` adjusted for the writer of an output of `size`.
media::VideoInfo output_info(media::VideoInfo source, Size size, bool to_sdr);

}  // namespace oasis::jobs
