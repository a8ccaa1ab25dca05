#pragma once

#include <filesystem>
#include <optional>

#include "jobs/deadline.h"
#include "jobs/plan/fingerprint.h"
#include "jobs/size_request.h"
#include "jobs/upscale_request.h"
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
  std::optional<double> denoise;  ///< of the teacher
  UpscaleRequest request;
  media::WriterOptions writing;
  bool resume = false;
  Deadline deadline;
  Fingerprint fingerprint;  ///< of all that a student depends on, except its teacher
};

}  // namespace oasis::jobs
