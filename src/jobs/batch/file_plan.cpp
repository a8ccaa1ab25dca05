#include "jobs/batch/file_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "core/files/name_beside.h"
#include "core/files/output_claim.h"
#include "infer/run/models.h"
#include "jobs/plan/plan_fields.h"
#include "media/encode/output_codec.h"
#include "media/file_kind.h"
#include "media/image/image_header.h"
#include "media/image/photo_writer.h"
#include "media/result_mark.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

/// Whether a photo's output is JPEG. `scale` is the model's scale.
bool becomes_jpeg(const FileJob& job, const FileOptions& options, std::int64_t scale) {
  const std::string& codec = options.writing.codec;
  if (codec.starts_with("png") || (codec != "jpeg" && !media::is_jpeg_name(job.input)))
    return false;
  if (job.source == Size{}) return true;
  const Size size = photo_size(job.source, options.size, scale);
  return std::max(size.width, size.height) <= media::kLargestJpeg;
}

/// The extension of a video's output: its own if that container can be written and holds `codec`.
std::string video_extension(const fs::path& name, const std::string& codec) {
  if (!media::is_written_video(name)) return ".mkv";
  if (codec.empty() || media::container_holds(name, codec)) return name.extension().string();
  // Video editors expect ProRes in MOV, which can also hold the other streams of an MP4.
  return codec == "prores" && media::extension_of(name) != ".webm" ? ".mov" : ".mkv";
}

/// Returns the output's name: that of the input, with another extension if its format cannot be
/// written. `extensions` caches `video_extension`, which has to start an encoder.
fs::path plain_name(const FileJob& job, const FileOptions& options, std::int64_t scale,
                    std::map<fs::path, std::string>& extensions) {
  fs::path name = job.name;
  if (fs::is_directory(job.input)) return name / "";
  if (job.photo) {
    const bool jpeg = becomes_jpeg(job, options, scale);
    if (media::is_written_picture(name) && media::is_jpeg_name(name) == jpeg) return name;
    return name.replace_extension(jpeg ? ".jpg" : ".png");
  }
  if (options.writing.codec == "exr") return name.replace_extension() / "";
  std::string& extension = extensions[name.extension()];
  if (extension.empty()) extension = video_extension(name, options.writing.codec);
  return name.replace_extension(extension);
}

/// Whether release 2a1c1b8 made no output of this input: a video that only the demuxer recognizes,
/// or one that has to change its container or become images.
bool is_named_last(const FileJob& job) {
  if (job.photo || fs::is_directory(job.input)) return false;
  return !media::is_video_file(job.name) || media::is_written_video(job.name) ||
         !job.output.has_filename();
}

/// Takes the job's output name or, if another job has it, the next free one.
void take_free_name(FileJob& job, std::set<fs::path>& taken) {
  const std::string name = job.name.string();
  const std::string suffix = job.output.has_filename() ? job.output.extension().string() : "/";
  for (int number = 1; job.output != name && !taken.insert(job.output).second; ++number) {
    job.output = number == 1 ? name + suffix : fmt::format("{} ({}){}", name, number, suffix);
  }
}

/// Gives each output a unique name in the output folder. Outputs that keep their input's name have
/// priority, and the order of the rest lets finished outputs of earlier releases be found again.
void name_results(std::vector<FileJob>& jobs, const FileOptions& options, std::int64_t scale) {
  std::set<fs::path> taken;
  std::map<fs::path, std::string> extensions;
  std::vector<FileJob*> first, last;
  for (FileJob& job : jobs) {
    job.output = plain_name(job, options, scale, extensions);
    if (job.output == job.name) taken.insert(job.output);
    (is_named_last(job) ? last : first).push_back(&job);
  }
  for (FileJob* job : first) take_free_name(*job, taken);
  for (const FileJob& job : jobs) {  // reserve the names of folders that hold other outputs
    for (fs::path above = job.name.parent_path(); above.has_filename();
         above = above.parent_path()) {
      taken.insert(above / "");
    }
  }
  for (FileJob* job : last) take_free_name(*job, taken);
  for (FileJob& job : jobs) job.output = options.output / job.output;
}

/// Whether anything exists at `path`, even a dangling symbolic link.
bool is_taken(const fs::path& path) {
  std::error_code error;
  return fs::exists(fs::symlink_status(path, error));
}

/// Returns the size in kilobytes of a file, or of all files in a folder.
std::int64_t kilobytes(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) {
    const std::uintmax_t bytes = fs::file_size(path, error);
    return error ? 1 : 1 + static_cast<std::int64_t>(bytes / 1000);
  }
  std::int64_t sum = 1;
  for (const auto& entry : fs::directory_iterator(path, error)) sum += kilobytes(entry.path());
  return sum;
}

}  // namespace

void look_for_result(FileJob& job, const FileOptions& options, const BatchRules& rules,
                     const std::function<std::string()>& selected, bool may_hash,
                     const std::function<infer::ModelRecord(const std::string&)>& settings) {
  const bool skip = options.resume || (rules.always_resumes && !options.writing.overwrite);
  const bool alone = rules.lock == BatchRules::Lock::output;
  std::error_code error;
  const bool exists = is_taken(job.output);
  const bool has_mark = exists && (alone || !fs::is_symlink(job.output, error));
  const std::string work = has_mark ? media::stored_fingerprint(job.output) : "";
  infer::Mismatch mismatch =
      skip ? job.work.compare(work, selected, may_hash) : infer::Mismatch::unknown;
  constexpr const char* redo = "pass --overwrite without --resume";
  if (mismatch == infer::Mismatch::none) {
    const infer::ModelRecord model = settings(infer::model_of_mark(work));
    if (!model.settings.accepts(infer::settings_of_mark(work), redo)) {
      mismatch = infer::Mismatch::settings;
    } else if (!infer::accepts_adapter(infer::adapter_of_mark(work), model.adapter, redo)) {
      mismatch = infer::Mismatch::adapter;
    } else {
      infer::warn_of_changed_program(infer::program_of_mark(work), model, redo);
    }
  }
  job.done = mismatch == infer::Mismatch::none;
  job.damaged = job.done && work.starts_with(infer::kDamagedMark);
  job.made_by = job.done ? infer::model_of_mark(work) : "";
  job.replace = exists && options.writing.overwrite;
  // For a single output, the claim refuses what has no known cause.
  if (!exists || (alone && (job.done || mismatch == infer::Mismatch::unknown))) return;
  if (job.done) {
    // A run that was killed just after it finished this output may have left its lock file.
    // Claiming and releasing the output removes that file.
    if (is_taken(name_beside(job.output, ".oasis-lock"))) const OutputClaim last(job.output);
    return;
  }
  if (work.empty()) {
    throw Error(ExitCode::usage,
                fmt::format("{} already exists and is not an unmodified output of a batch run, so "
                            "it is not replaced; choose another folder",
                            job.output.string()));
  }
  if (job.replace) return;
  const std::map<infer::Mismatch, const char*> causes = {
      {infer::Mismatch::options, " with other options:"},
      {infer::Mismatch::input, " with another input:"},
      {infer::Mismatch::model, " with another choice of model:"},
      {infer::Mismatch::settings, " with other settings in model.yaml:"},
      {infer::Mismatch::adapter, " with other code in the model's adapter:"},
      {infer::Mismatch::unknown, skip ? " with other options or another input:"
                                      : ": --resume upscales only what is missing,"}};
  const char* remedy =
      alone  ? "--overwrite replaces it"
      : skip ? "--resume --overwrite replaces it, and keeps up-to-date outputs"
             : "--resume --overwrite also what has changed, and --overwrite everything";
  throw Error(ExitCode::usage, fmt::format("{} exists from an earlier run{} {}",
                                           job.output.string(), causes.at(mismatch), remedy));
}

std::vector<FileJob> plan_files(const FoundInputs& found, const FileOptions& options) {
  std::vector<model::ModelFolder> models;
  const std::string name = name_or(options.model, "");
  if (!name.empty()) models = infer::find_models(name, options.denoise);
  const std::string identity = infer::model_identity(models),
                    request = request_key(options, identity);
  std::vector<FileJob> jobs;
  for (const FoundInput& file : found.inputs) {
    FileJob job;
    job.input = file.path;
    job.name = file.name;
    job.photo = media::is_image_file(file.path) && !fs::is_directory(file.path);
    if (job.photo) {
      const media::PictureHeader header = media::read_picture_header(file.path);
      job.source = {header.width, header.height};
      if (header.orientation.transposed) std::swap(job.source.width, job.source.height);
    }
    job.cost = !rules_of(found.kind).only_photos
                   ? kilobytes(file.path)
                   : std::max<std::int64_t>(1, job.source.width * job.source.height / 1'000'000);
    job.work =
        fingerprint_of({options, file.path, identity}, job.photo ? Product::photo : Product::video);
    job.work.request = request;
    jobs.push_back(job);
  }
  if (found.kind == InputKind::photo) {
    jobs.front().output = options.output;
  } else {
    // Names must not depend on the automatic choice of a model, so the default scale is assumed.
    name_results(jobs, options, models.empty() ? model::kScale : models.back().card.scale);
  }
  return options.shard.count > 1 ? share_of(jobs, options.shard) : jobs;
}

}  // namespace oasis::jobs
