#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "jobs/batch/shard.h"
#include "jobs/size_request.h"
#include "jobs/upscale_request.h"
#include "oasis/infer/upscaler.h"
#include "oasis/media/frame_range.h"
#include "oasis/media/video_reader.h"
#include "oasis/media/video_writer.h"

namespace oasis::jobs {

struct DistillationJob;

/// Of an image sequence without `--fps`, as in `media::ReaderOptions`.
inline constexpr media::Rational kDefaultFrameRate{25, 1};

/// The role of this run when one video is split across several runs.
struct VideoShard {
  int plan = 0;       ///< only split the video into this many parts
  int part = 0;       ///< this part, from 1
  bool join = false;  ///< join the finished parts

  bool is_whole() const { return plan == 0 && part == 0 && !join; }
};

/// What the user requested. No job changes it: `plan_video` resolves what it leaves open into a
/// `JobPlan`. An option that affects the output needs a row in plan/plan_fields.cpp.
struct FileOptions : UpscaleRequest {
  std::filesystem::path input;
  std::filesystem::path output;
  std::string model;  ///< see `find_models`; empty: `choose_model`
  /// Creates the model for one video, and returns what `model` then is; none: it is chosen.
  std::function<std::string(const DistillationJob&)> make_model;
  /// Seconds for the whole job; none: no deadline, and ten minutes for the choice of the model.
  std::optional<double> within;
  std::optional<double> denoise;                     ///< see `find_models`
  std::map<std::string, std::string> model_options;  ///< see `model::LoadOptions`
  std::string device;                                ///< empty: a GPU if there is one
  std::string devices;                               ///< several instead: `parse_device_list`
  std::string precision;                             ///< empty: what the device multiplies fastest
  std::string decoder_conv;                          ///< winograd or direct; empty: winograd
  int threads = 0;                                   ///< 0: one per CPU
  media::ReaderOptions reading;
  media::FrameRange range;
  /// Whether a folder's images are photos, each by itself, or a video's frames; none: by what they
  /// look like, see `media::are_photos`.
  std::optional<bool> photos;
  SizeRequest size;
  media::WriterOptions writing;
  std::optional<int> encoder_threads;  ///< see `resolve_encoder_threads`
  Shard shard;                         ///< of many files, the ones to make
  VideoShard video_shard;              ///< of one video; needs `resume`
  bool resume = false;                 ///< keep finished parts, and resume from existing ones

  FileOptions() {
    reading.allow_hdr = true;
    reading.largest_size = true;
    reading.deinterlace = media::Deinterlace::automatic;
  }
};

}  // namespace oasis::jobs
