#include "jobs/photos/video_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "media/file_kind.h"
#include "oasis/core/error.h"

namespace oasis::jobs {

void refuse_video_options(const FileOptions& options) {
  const std::string& codec = options.writing.codec;
  if (!codec.empty() && codec != "png" && codec != "jpeg" &&
      (codec != "png16" || media::is_jpeg_name(options.output))) {
    throw Error(
        ExitCode::usage,
        fmt::format("codec {} is for videos; a photo's format follows from its name", codec));
  }
  if (!options.writing.encoder_options.empty()) {
    throw Error(ExitCode::usage, "encoder options are for videos, not for photos");
  }
  if (!options.reading.filter.empty()) {
    throw Error(ExitCode::usage,
                "--filter is for videos, not for photos: apply it beforehand with ffmpeg -vf");
  }
}

std::vector<std::string> warnings_about_video_options(const std::vector<FileJob>& jobs,
                                                      const FileOptions& options) {
  std::vector<std::string> warnings;
  if (std::ranges::none_of(jobs, &FileJob::photo)) return warnings;
  const auto unused = [&warnings](bool given, const std::string& option) {
    if (given) warnings.push_back(fmt::format("{} has no effect on photos", option));
  };
  const FileOptions defaults;
  const media::ReaderOptions& reading = options.reading;
  const media::WriterOptions& writing = options.writing;
  unused(!reading.filter.empty(), "--filter");
  unused(options.range != defaults.range, "--frames or --time");
  unused(reading.deinterlace == media::Deinterlace::on, "--deinterlace");
  if (writing.codec == "exr") {
    warnings.emplace_back(
        "--codec exr applies to videos and image sequences; photos stay PNG or JPEG");
  }
  for (const FileJob& job : jobs) {
    if (writing.codec != "jpeg" || !job.photo || media::is_jpeg_name(job.output)) continue;
    warnings.push_back(fmt::format(
        "--codec jpeg has no effect on {}: {}", job.output.string(),
        job.output == options.output ? "its format follows from its name" : "it is too large"));
  }
  if (!std::ranges::all_of(jobs, &FileJob::photo)) return warnings;

  const auto is_jpeg = [](const FileJob& job) { return media::is_jpeg_name(job.output); };
  const bool writes_jpeg = std::ranges::any_of(jobs, is_jpeg);
  if (writing.crf >= 0 && !writes_jpeg) {
    warnings.emplace_back("--crf has no effect on PNG output, which is lossless");
  }
  if (writing.codec == "png" && writes_jpeg) {
    warnings.emplace_back("--codec png has no effect: a photo's format follows from its name");
  }
  unused(!writing.codec.empty() && !writing.codec.starts_with("png") && writing.codec != "exr" &&
             writing.codec != "jpeg",
         "--codec " + writing.codec);
  unused(!writing.encoder_options.empty(), "--encoder-options");
  unused(options.encoder_threads.has_value(), "--encoder-threads");
  unused(reading.deinterlace == media::Deinterlace::off, "--deinterlace");
  unused(reading.folder_frame_rate != kDefaultFrameRate, "--fps");
  unused(!reading.hardware.empty(), "--hwaccel");
  unused(options.photos == false, "--no-photos");
  unused(options.frames.to_sdr, "--sdr");
  unused(options.keep_chunk, "--chunk or --overlap");
  unused(!options.scene.stabilise, "--no-stabilise");
  unused(!options.scene.reuse, "--no-reuse");
  unused(options.scene.part_frames != defaults.scene.part_frames, "--part-frames");
  if (options.devices == "all" || options.devices.find(',') != std::string::npos) {
    warnings.emplace_back("--devices: photos use only the first device");
  }
  return warnings;
}

}  // namespace oasis::jobs
