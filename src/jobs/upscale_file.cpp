#include "jobs/upscale_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <memory>
#include <numeric>
#include <optional>
#include <system_error>
#include <utility>

#include "core/clock.h"
#include "core/progress.h"
#include "infer/resources.h"
#include "jobs/batch/file_plan.h"
#include "jobs/batch/find_inputs.h"
#include "jobs/batch/split_titles.h"
#include "jobs/photos/photo_maker.h"
#include "jobs/photos/video_options.h"
#include "jobs/resume/begun_models.h"
#include "jobs/resume/journal.h"
#include "jobs/upscale_video.h"
#include "media/file_kind.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/part_path.h"
#include "media/result_mark.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

using Kind = FoundInputs::Kind;
using State = FileResult::State;

std::int64_t cost_of(const std::vector<FileJob>& jobs) {
  return std::accumulate(
      jobs.begin(), jobs.end(), std::int64_t{0},
      [](std::int64_t sum, const FileJob& job) { return sum + (job.done ? 0 : job.cost); });
}

/// Creates the parent folders of an output. The destructor removes those that are still empty.
class ResultFolder {
 public:
  explicit ResultFolder(const fs::path& result) {
    const fs::path path = (result.has_filename() ? result : result.parent_path()).parent_path();
    std::error_code error;
    for (fs::path folder = path; !folder.empty() && !fs::exists(folder, error);) {
      made_.push_back(folder);
      folder = folder.parent_path();
    }
    fs::create_directories(path, error);
    if (error) {
      throw Error(fmt::format("cannot create the folder {}: {}", path.string(), error.message()));
    }
  }
  ResultFolder(const ResultFolder&) = delete;
  ResultFolder& operator=(const ResultFolder&) = delete;
  ~ResultFolder() {
    std::error_code not_empty;
    for (const fs::path& folder : made_) fs::remove(folder, not_empty);
  }

 private:
  std::vector<fs::path> made_;  ///< The folders that were created, innermost first.
};

void add(infer::UpscaleReport& sum, const infer::UpscaleReport& one) {
  sum.frames += one.frames;
  sum.chunks += one.chunks;
  sum.scene_cuts += one.scene_cuts;
  sum.tiles = one.tiles;
  sum.output = one.output;
  sum.times.read += one.times.read;
  sum.times.model += one.times.model;
  sum.times.project += one.times.project;
  sum.times.dit += one.times.dit;
  sum.times.decode += one.times.decode;
  sum.times.write += one.times.write;
}

/// Whether the finished outputs of an earlier run are kept and skipped.
bool skips(Kind kind, const FileOptions& options) {
  return options.resume || (kind == Kind::files && !options.writing.overwrite);
}

/// In a batch, an image sequence is written as an image sequence, so `--codec` applies to it only
/// if it is an image codec.
void keep_image_codec(FileOptions& options) {
  std::string& codec = options.writing.codec;
  if (codec != "png16" && codec != "exr") codec.clear();
  const fs::path journal = Journal::folder_of(options.output);
  if (!codec.empty() && options.resume && Journal::is_in(journal) &&
      Journal::read(journal).work["codec"].empty()) {
    log::warn("{} was started as plain PNG and resumes as that, not as {}", options.output.string(),
              codec);
    codec.clear();
  }
  if (codec != "exr") options.writing.encoder_options.clear();
}

/// The request for one video of a batch.
FileOptions options_for(const FileJob& job, FileOptions options) {
  options.input = job.input;
  options.output = job.output;
  options.writing.overwrite = job.replace;
  options.writing.mark = job.work.text;
  if (fs::is_directory(job.input)) keep_image_codec(options);
  return options;
}

/// Warns about options that apply to only some files of a batch.
void warn_of_unused_options(const std::vector<FileJob>& jobs, const FileOptions& options,
                            FileReport& report) {
  std::vector<std::string> warnings = warnings_about_video_options(jobs, options);
  const auto is_video = [](const FileJob& job) {
    return !job.photo && !fs::is_directory(job.input);
  };
  if (options.reading.folder_frame_rate != kDefaultFrameRate &&
      std::ranges::any_of(jobs, is_video)) {
    warnings.emplace_back("--fps applies to image sequences; videos keep their own timestamps");
  }
  for (const std::string& warning : warnings) log::warn("{}", warning);
  report.warnings.insert(report.warnings.end(), warnings.begin(), warnings.end());
}

/// Upscales files one after the other, with shared models.
class FileRun {
 public:
  /// `claim` is the claim (lock) on the output if that is a single photo, and otherwise null.
  FileRun(const FileOptions& options, Kind kind, const std::vector<FileJob>& jobs,
          std::shared_ptr<OutputClaim> claim, FileReport& report)
      : options_(options),
        kind_(kind),
        claim_(std::move(claim)),
        loading_(loading_of(options)),
        shared_{{options.within}},
        report_(report),
        files_(jobs.size()),
        total_(cost_of(jobs)) {
    report.device = device_names(loading_);
    report.precision = precision_name(loading_.precision);
    shared_.fraction_done = [this](double share) {
      // The progress bar starts only now, because getting the model may show one of its own.
      if (!progress_) {
        progress_.emplace("upscaling", kind_ == Kind::files ? "kB" : "megapixels", total_);
      }
      progress_->note(fmt::format("file {} of {}", report_.files.size() + 1, files_));
      progress_->update(finished_ + std::llround(share * static_cast<double>(cost_)));
    };
  }

  /// Upscales one file. An error of this file alone is recorded, so that the others are still
  /// processed; errors that affect all files are thrown. Returns false if the file should be
  /// retried later, because another run may be working on it; with `last`, it fails instead.
  bool make(FileJob job, bool last) {
    FileResult made{State::done, job.input, job.output, job.source, {}};
    const auto start = std::chrono::steady_clock::now();
    cost_ = job.done ? 0 : job.cost;
    shared_.files = static_cast<double>(total_) / static_cast<double>(job.cost);
    try {
      if (kind_ == Kind::files) look_for_result(job, options_, skips(kind_, options_));
      if (job.done) {
        made.state = job.damaged ? State::damaged : State::skipped;
        report_.damaged |= job.damaged;
      } else {
        std::optional<ResultFolder> folder;
        if (kind_ != Kind::photo) folder.emplace(job.output);
        job.photo ? make_photo(job, made) : make_video(job, made);
      }
    } catch (const std::exception& error) {
      const auto* known = dynamic_cast<const Error*>(&error);
      const ExitCode code = known == nullptr ? ExitCode::failed : known->code();
      if (concerns_all(code)) {
        if (kind_ == Kind::files) {
          log::info("{} of {} files were processed; run the same command to resume",
                    report_.files.size(), files_);
        }
        throw;
      }
      if (kind_ == Kind::files && code == ExitCode::usage && !last) return false;
      std::string text = error.what();
      text = text.substr(0, text.find('\n'));
      if (text.find(made.input) == std::string::npos) text.insert(0, made.input + ": ");
      made = {State::failed, job.input, "", job.source, {}, text, 0};
      report_.damaged = true;
      report_.warnings.push_back(made.error);
      log::warn("{}; skipping it", made.error);
    }
    made.seconds = seconds_since(start);
    finished_ += cost_;
    report_.files.push_back(std::move(made));
    return true;
  }

  void finish() {
    if (!progress_) return;
    progress_->note("");
    progress_->update(total_);
    progress_->finish();
  }

 private:
  bool concerns_all(ExitCode code) const {
    return kind_ == Kind::photo || shared_.models.failed() || code == ExitCode::interrupted ||
           code == ExitCode::terminated || (kind_ == Kind::photos && code == ExitCode::failed);
  }

  std::string model_for_photo(const FileJob& job) {
    const auto read = [&] { return media::read_photo(job.input).picture; };
    Size source = job.source;
    if (source == Size{}) {
      const media::Frame image = read();
      source = {image.width, image.height};
    }
    return shared_.model_for(options_,
                             {loading_, source, requested_output(source, options_.size), 1, read});
  }

  void make_photo(const FileJob& job, FileResult& made) {
    const std::string model = model_for_photo(job);
    if (!photos_ || model != photo_model_) {
      photos_.reset();
      const auto models = shared_.models.open(model, loading_, options_.denoise);
      report_.model = shared_.models.description();
      photos_.emplace(options_, models);
      photo_model_ = model;
      if (kind_ != Kind::files) {
        log::info("{} -> {} with {} on {}", report_.input, report_.output, report_.model,
                  report_.device);
      }
    }
    shared_.fraction_done(0);
    photos_->make(job, claim_, shared_.fraction_done, made, report_);
    ++report_.run.frames;
  }

  void make_video(const FileJob& job, FileResult& made) {
    const FileReport one = upscale_video(options_for(job, options_), shared_);
    if (!one.precision.empty()) report_.precision = one.precision;
    add(report_.run, one.run);
    report_.model = one.model;
    report_.warnings.insert(report_.warnings.end(), one.warnings.begin(), one.warnings.end());
    report_.damaged |= one.damaged;
    if (one.damaged) {
      made.state = State::damaged;
      // Mark the output, so that the next run reports the damage too.
      media::mark_result(job.output, damaged_mark(job.work.text));
    }
    made.source = one.source;
    made.result = one.run.output;
    made.frames = one.run.frames;
  }

  const FileOptions& options_;
  Kind kind_;
  std::shared_ptr<OutputClaim> claim_;
  model::LoadOptions loading_;
  SharedRun shared_;
  FileReport& report_;
  std::optional<PhotoMaker> photos_;
  std::string photo_model_;  ///< The name of the model that `photos_` uses.
  std::size_t files_;
  std::int64_t total_;
  std::int64_t cost_ = 0;      ///< The cost of the current file.
  std::int64_t finished_ = 0;  ///< The total cost of the files processed so far.
  std::optional<Progress> progress_;
};

/// Checks which outputs already exist. An output that may not be replaced ends a run of only photos
/// at once; in other batches, it is reported when that file is processed.
void look_for_results(std::vector<FileJob>& jobs, Kind kind, const FileOptions& options) {
  for (FileJob& job : jobs) {
    if (kind == Kind::photo) {
      job.replace = options.writing.overwrite;
      job.done = options.resume && job.work.matches(media::stored_fingerprint(job.output));
      continue;
    }
    try {
      look_for_result(job, options, skips(kind, options));
    } catch (const Error&) {
      if (kind == Kind::photos) throw;
    }
  }
}

/// Logs the first few files that are skipped because they are neither videos nor photos.
void tell_others(const std::vector<fs::path>& others) {
  constexpr std::size_t most = 5;
  if (others.empty()) return;
  std::string names;
  for (std::size_t i = 0; i < std::min(most, others.size()); ++i) {
    names.append(i == 0 ? "" : ", ").append(others[i].string());
  }
  if (others.size() > most) names += fmt::format(" and {} more", others.size() - most);
  log::info("skipping files that are neither videos nor photos: {}", names);
}

FileReport upscale_files(const FileOptions& options, const FoundInputs& found) {
  const auto start = std::chrono::steady_clock::now();
  const Kind kind = found.kind;
  media::WriterOptions writing = options.writing;
  if (kind != Kind::files) refuse_video_options(options);
  writing.source = searched_folder(options.input);
  if (kind == Kind::photos) {
    writing.claim = media::claim_output(options.output, writing, media::OutputKind::photo_folder);
  } else if (kind == Kind::files) {
    media::check_output(options.output, writing, media::OutputKind::photo_folder);
  }
  tell_others(found.others);
  std::vector<FileJob> jobs = plan_files(found, options);
  look_for_results(jobs, kind, options);
  FileReport report;
  report.input = options.input;
  report.output = options.output;
  report.several = kind == Kind::files;
  warn_of_unused_options(jobs, options, report);
  report.run.skipped =
      std::count_if(jobs.begin(), jobs.end(), [](const FileJob& job) { return job.done; });
  if (kind != Kind::files && report.run.skipped == static_cast<std::int64_t>(jobs.size())) {
    log::info("{} is already complete", report.output);
    return report;
  }
  if (kind == Kind::photo) {
    writing.claim = media::claim_output(options.output, writing, media::OutputKind::file);
  }
  set_threads(infer::share_threads(options.threads, true, devices_of(loading_of(options))).model);
  FileRun run(options, kind, jobs, kind == Kind::photo ? writing.claim : nullptr, report);
  report.codec = kind == Kind::files                   ? "files"
                 : kind == Kind::photos                ? "photos"
                 : media::is_jpeg_name(options.output) ? "jpeg"
                                                       : "png";
  const std::size_t count = jobs.size();
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    const FileJob job = jobs[i];
    if (kind != Kind::files && job.done) continue;
    if (!run.make(job, i >= count)) jobs.push_back(job);
  }
  run.finish();
  report.run.times.wall = seconds_since(start);
  if (kind == Kind::files) {
    report.run.skipped =
        std::count_if(report.files.begin(), report.files.end(),
                      [](const FileResult& file) { return file.state == State::skipped; });
  } else if (report.run.frames + report.run.skipped == 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("none of the photos in {} can be upscaled", report.input));
  }
  return report;
}

}  // namespace

FileReport upscale_file(const FileOptions& options) {
  const FoundInputs found = find_inputs(options);
  if (found.kind != Kind::video && !options.video_shard.is_whole()) {
    throw Error(
        ExitCode::usage,
        fmt::format(
            "--plan, --part, --join: {} is not a single video; --shard I/N divides many files",
            options.input.string()));
  }
  if (found.kind != Kind::video && is_distilled(options.model)) {
    throw Error(ExitCode::usage,
                fmt::format("--like: {} is not a single video: use --model for photos; for a "
                            "series, distil on one video and pass its OUT.student to --model",
                            options.input.string()));
  }
  if (found.kind != Kind::files && options.shard.count > 1) {
    throw Error(
        ExitCode::usage,
        fmt::format("--shard: {} is a single video or photo; sharding needs a folder or pattern",
                    options.input.string()));
  }
  std::vector<std::string> warnings = split_title_warnings(found.inputs);
  if (found.kind == Kind::video && options.photos == true && fs::is_directory(options.input)) {
    warnings.emplace_back(
        "--photos has no effect with --frames, --time or a video as output: the images are read "
        "as the frames of a video");
  }
  if (found.kind == Kind::video && options.range != media::FrameRange{} &&
      media::is_image_file(options.input) && media::is_written_picture(options.output)) {
    warnings.emplace_back(
        "with --frames or --time, an image is read as a video frame, which has no EXIF data");
  }
  for (const std::string& warning : warnings) log::warn("{}", warning);
  const auto begun_models = pin_begun_models(options, /*batch=*/found.kind == Kind::files);
  SharedRun alone{{options.within}};
  FileReport report =
      found.kind == Kind::video ? upscale_video(options, alone) : upscale_files(options, found);
  report.warnings.insert(report.warnings.begin(), warnings.begin(), warnings.end());
  return report;
}

}  // namespace oasis::jobs
