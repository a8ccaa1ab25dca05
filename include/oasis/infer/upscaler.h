#pragma once

#include <cstdint>
#include <functional>

#include "oasis/infer/scene_model.h"
#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::infer {

struct UpscaleSettings {
  Size output;            ///< size of the result; 0: the source's times the model's scale
  std::int64_t skip = 0;  ///< leading frames that are done already and not delivered
  double strength = 1;    ///< 0: bicubic, 1: the model's result, 2: crisper; `apply_strength`
  /// Larger areas get the source's brightness and colour back, unless `SceneSettings::color_fix`
  /// has selected "wavelet" or "adain" for a model without a correction of its own.
  bool source_colors = false;
  /// Of the frames. The model sees PQ and HLG as ordinary video (`infer/hdr_look.h`), and they come
  /// out as they went in, unclamped.
  media::ColorInfo color = {};
  bool to_sdr = false;  ///< PQ and HLG come out as ordinary video of BT.709 (`infer/hdr_to_sdr.h`)
  bool separate_frames = false;  ///< the frames are unrelated images: none affects another
};

/// Time that each stage worked, without waiting for the others, in seconds. The stages run at the
/// same time: the sum may exceed `wall`. Apart from `model::StageTimes`, since programs fill both
/// by position.
struct StageTimes {
  double read = 0;
  double model = 0;    ///< all of the model's thread: the next three, tiles, blending, resizing
  double project = 0;  ///< these three are 0 for a model without such stages
  double dit = 0;
  double decode = 0;
  double write = 0;
  double wall = 0;
};

struct UpscaleReport {
  std::int64_t frames = 0;   ///< delivered
  std::int64_t skipped = 0;  ///< read, but done before
  std::int64_t chunks = 0;   ///< clips given to the network
  std::int64_t scene_cuts = 0;
  std::int64_t tiles = 0;  ///< per frame, of the last chunk
  Size output;
  StageTimes times;
};

/// Gives the next frame (into memory that may be reused), false at the end. Called on a thread of
/// its own.
using FrameSource = std::function<bool(media::Frame&)>;

/// Takes a finished frame, values in [0, 1] (HDR: around it), with the times of the source frame.
/// Called on a thread of its own, in order.
using FrameSink = std::function<void(const media::Frame&)>;

/// Called on the calling thread with the number of frames that are done or were handed to the
/// sink's queue. What it throws ends the work.
using FrameProgress = std::function<void(std::int64_t)>;

/// Upscales a stream of frames of one size. Reading, model and writing run at the same time with
/// short queues between them; what is held is bounded by the model, not by the length of the video.
///
/// With `skip` the first frames are read, because scene cuts and chunks follow from them, but the
/// model computes only what later frames need. The frames delivered are those of a run without
/// `skip`.
///
/// What source, sink or model throw reaches the caller, after the other threads have ended. Between
/// frames and in waits a pending signal ends the work with `oasis::Error` (interrupted,
/// terminated). Throws `oasis::Error` (unreadable_input) when the size changes on the way.
UpscaleReport upscale_frames(SceneModel& model, const FrameSource& source, const FrameSink& sink,
                             const UpscaleSettings& settings, const FrameProgress& progress = {});

}  // namespace oasis::infer
