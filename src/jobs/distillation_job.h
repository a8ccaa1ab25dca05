#pragma once

#include <filesystem>
#include <optional>

#include "infer/run/fingerprint.h"
#include "infer/run/upscale_request.h"
#include "jobs/deadline.h"
#include "jobs/size_request.h"
#include "oasis/media/frame_range.h"

namespace oasis::jobs {

/// The part of a job's plan that is known before its model exists: what `--like` needs.
struct DistillationJob {
  std::filesystem::path input;
  std::filesystem::path output;
  media::ReaderOptions reading;
  media::FrameRange range;
  SizeRequest size;
  model::LoadOptions loading;
  std::optional<double> denoise;  ///< The teacher's denoising strength.
  infer::UpscaleRequest request;
  media::WriterOptions writing;
  bool resume = false;
  Deadline deadline;
  infer::Fingerprint fingerprint;  ///< Covers all that the student depends on, except its teacher.
};

}  // namespace oasis::jobs
