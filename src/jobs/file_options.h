#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "infer/run/upscale_request.h"
#include "jobs/batch/shard.h"
#include "jobs/model_choice/model_request.h"
#include "jobs/size_request.h"
#include "oasis/infer/upscaler.h"
#include "oasis/media/frame_range.h"
#include "oasis/media/video_reader.h"
#include "oasis/media/video_writer.h"

namespace oasis::jobs {

/// The frame rate of an image sequence without `--fps`, as in `media::ReaderOptions`.
inline constexpr media::Rational kDefaultFrameRate{25, 1};

/// The role of this run when one video is split across several runs.
struct VideoShard {
  int plan = 0;       ///< Only plan a split of the video into this many parts.
  int part = 0;       ///< Process only this part, counted from 1.
  bool join = false;  ///< Concatenate the finished parts.

  bool is_whole() const { return plan == 0 && part == 0 && !join; }
};

/// What the user requested. No job changes it: `plan_video` resolves what it leaves open into a
/// `JobPlan`. An option that affects the output needs a row in plan/plan_fields.cpp.
struct FileOptions : infer::UpscaleRequest {
  std::filesystem::path input;
  std::filesystem::path output;
  ModelRequest model;
  /// The time limit for the whole job, in seconds. Without it there is no deadline, and the
  /// automatic choice of a model aims at ten minutes.
  std::optional<double> within;
  std::optional<double> denoise;                     ///< see `find_models`
  std::map<std::string, std::string> model_options;  ///< see `model::LoadOptions`
  std::string device;                                ///< empty: a GPU if there is one
  std::string devices;       ///< Several devices instead of `device`; see `parse_device_list`.
  std::string precision;     ///< empty: the device's fastest precision
  std::string decoder_conv;  ///< winograd or direct; empty: winograd
  bool allow_edited_adapter = false;
  int threads = 0;  ///< 0: one per CPU
  media::ReaderOptions reading;
  media::FrameRange range;
  /// True if a folder's images are separate photos, false if they are the frames of a video. If
  /// unset, `media::are_photos` decides.
  std::optional<bool> photos;
  SizeRequest size;
  media::WriterOptions writing;
  std::optional<int> encoder_threads;  ///< see `resolve_encoder_threads`
  Shard shard;                         ///< The subset of a batch's files to process.
  VideoShard video_shard;              ///< This run's role in a split video. Requires `resume`.
  bool resume = false;                 ///< keep finished parts, and resume from existing ones

  FileOptions() {
    reading.allow_hdr = true;
    reading.largest_size = true;
    reading.transparency = media::Transparency::on_black;
    reading.scans_alpha = true;
    reading.deinterlace = media::Deinterlace::automatic;
  }
};

}  // namespace oasis::jobs
