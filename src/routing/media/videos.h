#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "core/files/input_identity.h"
#include "data/layout.h"
#include "degrade/pipeline.h"
#include "oasis/core/token_grid.h"

namespace oasis::routing {

struct RouteVideo {
  std::string name;  ///< its path below the folder, or as the list has it
  std::filesystem::path path;
  std::uint64_t bytes = 0;  ///< size of the file; 0 for a folder of images
  std::int64_t images = 0;  ///< of such a folder
  InputIdentity input = {};

  /// Whether hashing all of it would cost much more than reading one clip.
  bool is_large() const { return bytes > 8'000'000 || images > 1000; }
};

/// The part of a video that is looked at: frames from its middle, the centre of the picture.
struct ClipSettings {
  std::int64_t frames = 17;       ///< 4n+1
  std::int64_t crop_width = 640;  ///< largest size of the HQ picture in pixels; turned for portrait
  std::int64_t crop_height = 320;
  bool lq = false;         ///< the video is LQ already; the crop is then a quarter
  bool allow_hdr = false;  ///< take PQ and HLG values as they are stored
  /// What makes LQ of HQ; none: antialiased bicubic / 4.
  std::shared_ptr<const degrade::Pipeline> pipeline;
  std::uint64_t seed = 0;       ///< of the pipeline's draws
  std::uint32_t stage = 1;      ///< the same
  bool deinterlace = true;      ///< as `oasis-infer` does
  bool reports_dataset = true;  ///< false: the caller has logged the dataset's warnings
};

/// The videos and folders of frames that `--videos` names (`data::find_dataset`), each once, sorted
/// by name; of a pair the half that `settings.lq` says. Throws `oasis::Error` (unreadable_input) if
/// there are none, or all are folders with too few frames.
std::vector<RouteVideo> list_videos(const std::filesystem::path& path, data::DatasetOptions options,
                                    const ClipSettings& settings);

/// Reads a clip: LQ `[1, 3, frames, h, w]` in [-1, 1], h and w multiples of 4. Unless the video is
/// LQ already, it is degraded by the pipeline, or every frame is made smaller by 4 with antialiased
/// bicubic interpolation (a = -0.5). The draws of a pipeline depend on seed, stage and the video's
/// name alone. Memory depends on the crop only (and one frame). Throws `oasis::Error`
/// (unreadable_input) for what cannot be read, is damaged, HDR, too short or too small.
at::Tensor read_clip(const RouteVideo& video, const ClipSettings& settings, int threads);

/// The two halves of `read_clip`: the cropped frames `[frames, 3, H, W]` in [0, 1], and their LQ
/// clip. `to_lq` may overwrite `frames`.
at::Tensor read_middle(const RouteVideo& video, const ClipSettings& settings, int threads);
at::Tensor to_lq(at::Tensor frames, const RouteVideo& video, const ClipSettings& settings);

/// Returns the SHA-256 of the result of `read_middle`, rounded to 8 bits.
std::string hash_frames(const at::Tensor& frames);

/// The transformer's token grid for that clip, from the video's header. Throws as `read_clip`.
TokenGrid clip_grid(const RouteVideo& video, const ClipSettings& settings);

}  // namespace oasis::routing
