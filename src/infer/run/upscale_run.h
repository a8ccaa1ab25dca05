#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "infer/run/models.h"
#include "infer/run/upscale_request.h"
#include "media/native_frames.h"
#include "oasis/media/frame_range.h"

namespace oasis::infer {

/// Loaded models, set up for one request: every program upscales through this class. It resolves
/// the settings that depend on the models, and plans the memory.
class UpscaleRun {
 public:
  /// `source` describes the input frames; its `output`, `hdr` and `keep_chunk` are set from
  /// `request`. If it gives the frame size, the memory is planned now, otherwise at the first
  /// frame. The models must outlive the run. Throws what `plan_memory` throws.
  UpscaleRun(const Models& models, const UpscaleRequest& request, PlanRequest source = {});

  const SceneSettings& scene() const { return scene_; }
  const UpscaleSettings& frames() const { return frames_; }
  const std::optional<MemoryPlan>& plan() const { return plan_; }

  /// Upscales a video, as `upscale_frames` does. Its first `skip` frames are done already.
  UpscaleReport run(const media::NativeSource& source, const media::NativeSink& sink,
                    const FrameProgress& progress = {}, std::int64_t skip = 0);

  /// Returns the models as a `SceneModel`, without scene cut detection, colour correction or
  /// resizing. Throws `oasis::Error` (usage) if the request does not suit the models.
  SceneModel& scenes();

 private:
  ModelChain models_;
  SceneSettings scene_;
  UpscaleSettings frames_;
  PlanRequest source_;
  std::optional<MemoryPlan> plan_;
  std::unique_ptr<SceneModel> scenes_;
};

/// Returns an upper bound on the number of frames that are read, for `PlanRequest::frames`.
/// Returns 0 if none is certain: a container's count may be wrong, and a filter may add frames.
std::int64_t frame_limit(const media::VideoInfo& source, const media::FrameRange& range,
                         bool filtered = false);

}  // namespace oasis::infer
