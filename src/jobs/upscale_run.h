#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "jobs/models.h"
#include "jobs/upscale_request.h"
#include "media/native_frames.h"
#include "oasis/media/frame_range.h"

namespace oasis::jobs {

/// Loaded models, set up for one request: every program upscales through this class. It resolves
/// the settings that depend on the models, and plans the memory.
class UpscaleRun {
 public:
  /// `source` describes the input frames; its `output`, `hdr` and `keep_chunk` are set from
  /// `request`. If it gives the frame size, the memory is planned now, otherwise at the first
  /// frame. The models must outlive the run. Throws what `infer::plan_memory` throws.
  UpscaleRun(const Models& models, const UpscaleRequest& request, infer::PlanRequest source = {});

  const infer::SceneSettings& scene() const { return scene_; }
  const infer::UpscaleSettings& frames() const { return frames_; }
  const std::optional<infer::MemoryPlan>& plan() const { return plan_; }

  /// Upscales a video, as `infer::upscale_frames` does. Its first `skip` frames are done already.
  infer::UpscaleReport run(const media::NativeSource& source, const media::NativeSink& sink,
                           const infer::FrameProgress& progress = {}, std::int64_t skip = 0);

  /// Returns the models as a `SceneModel`, without scene cut detection, colour correction or
  /// resizing. Throws `oasis::Error` (usage) if the request does not suit the models.
  infer::SceneModel& scenes();

 private:
  infer::ModelChain models_;
  infer::SceneSettings scene_;
  infer::UpscaleSettings frames_;
  infer::PlanRequest source_;
  std::optional<infer::MemoryPlan> plan_;
  std::unique_ptr<infer::SceneModel> scenes_;
};

/// Returns an upper bound on the number of frames that are read, for `infer::PlanRequest::frames`.
/// Returns 0 if none is certain: a container's count may be wrong, and a filter may add frames.
std::int64_t frame_limit(const media::VideoInfo& source, const media::FrameRange& range,
                         bool filtered = false);

}  // namespace oasis::jobs
