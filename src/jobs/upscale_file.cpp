#include "jobs/upscale_file.h"

#include <fmt/format.h>

#include "jobs/batch/batch_run.h"
#include "jobs/batch/split_titles.h"
#include "jobs/plan/plan_fields.h"
#include "jobs/resume/begun_models.h"
#include "jobs/upscale_video.h"
#include "media/file_kind.h"
#include "media/image/further_pictures.h"
#include "oasis/core/log.h"

namespace oasis::jobs {

FileReport upscale_file(const FileOptions& options) {
  const FoundInputs found = find_inputs(options);
  const bool one_video = found.kind == InputKind::video, batch = found.kind == InputKind::files;
  if (!one_video && !options.video_shard.is_whole()) {
    throw Error(
        ExitCode::usage,
        fmt::format(
            "--plan, --part, --join: {} is not a single video; --shard I/N divides many files",
            options.input.string()));
  }
  if (!one_video && is_distilled(options.model)) {
    throw Error(ExitCode::usage,
                fmt::format("--like: {} is not a single video: use --model for photos; for a "
                            "series, distil on one video and pass its OUT.student to --model",
                            options.input.string()));
  }
  if (!batch && options.shard.count > 1) {
    throw Error(
        ExitCode::usage,
        fmt::format("--shard: {} is a single video or photo; sharding needs a folder or pattern",
                    options.input.string()));
  }
  if (one_video) media::require_all_pictures_read(options.input);
  std::vector<std::string> warnings = split_title_warnings(found.inputs);
  if (one_video && options.photos == true && std::filesystem::is_directory(options.input)) {
    warnings.emplace_back(
        "--photos has no effect with --frames, --time or a video as output: the images are read "
        "as the frames of a video");
  }
  if (one_video && options.range != media::FrameRange{} && media::is_image_file(options.input) &&
      media::is_written_picture(options.output)) {
    warnings.emplace_back(
        "with --frames or --time, an image is read as a video frame, which has no EXIF data");
  }
  for (const std::string& warning : warnings) log::warn("{}", warning);
  const auto begun_models = pin_begun_models(options, batch);
  SharedRun alone{.deadline = {options.within}, .work = {identify_input(options, options.input)}};
  FileReport report = one_video ? upscale_video(options, alone) : upscale_batch(options, found);
  report.warnings.insert(report.warnings.begin(), warnings.begin(), warnings.end());
  return report;
}

}  // namespace oasis::jobs
