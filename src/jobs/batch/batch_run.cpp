#include "jobs/batch/batch_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include "core/clock.h"
#include "core/files/home_path.h"
#include "core/program.h"
#include "core/progress.h"
#include "infer/resources.h"
#include "jobs/batch/file_plan.h"
#include "jobs/batch/known_settings.h"
#include "jobs/photos/photo_maker.h"
#include "jobs/photos/video_options.h"
#include "jobs/resume/journal.h"
#include "jobs/upscale_video.h"
#include "media/file_kind.h"
#include "media/image/further_pictures.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/part_path.h"
#include "media/result_mark.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

using State = FileResult::State;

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
  if (fs::is_directory(job.input)) keep_image_codec(options);
  return options;
}

/// Upscales files one after the other, with shared models.
class BatchRun {
 public:
  BatchRun(const FileOptions& options, const BatchRules& rules, std::vector<FileJob> jobs)
      : options_(options), rules_(rules), jobs_(std::move(jobs)), shared_{{options.within}} {
    for (const FileJob& job : jobs_) total_ += job.cost;
    report_.input = options.input;
    report_.output = options.output;
    report_.rules = rules;
    shared_.fraction_done = [this](double fraction) { show_progress(fraction); };
  }

  FileReport run(const media::WriterOptions& writing) {
    for (FileJob& job : jobs_) {
      try {
        judge(job, /*final=*/!rules_.judges_in_turn);
      } catch (const Error&) {
        if (!rules_.judges_in_turn) throw;
      }
    }
    for (const auto& text : warnings_about_video_options(jobs_, options_)) report_.warn(text);
    const auto is_video = [](const FileJob& job) { return !job.photo && !is_directory(job.input); };
    if (options_.reading.folder_frame_rate != kDefaultFrameRate &&
        std::ranges::any_of(jobs_, is_video)) {
      report_.warn("--fps applies to image sequences; videos keep their own timestamps");
    }
    if (!rules_.lists_states) {
      report_.run.skipped = std::ranges::count_if(jobs_, &FileJob::done);
      if (report_.run.skipped == std::ssize(jobs_)) {
        log::info("{} is already complete", report_.output);
        warn_of_new_default();
        return report_;
      }
    }
    report_.codec = rules_.only_photos ? "photos" : "files";
    if (rules_.lock == BatchRules::Lock::output) {
      claim_ = media::claim_output(options_.output, writing, media::OutputKind::file);
      report_.codec = media::is_jpeg_name(options_.output) ? "jpeg" : "png";
    }
    report_.device = infer::device_names(loading());
    report_.precision = precision_name(loading().precision);
    std::vector<FileJob*> refused;
    for (FileJob& job : jobs_) {
      if (job.done && !rules_.lists_states) continue;
      if (!make(job, /*may_retry=*/rules_.judges_in_turn)) refused.push_back(&job);
    }
    for (FileJob* job : refused) make(*job, /*may_retry=*/false);
    if (progress_) {
      progress_->note("");
      progress_->update(total_);
      progress_->finish();
    }
    warn_of_new_default();
    return report_;
  }

 private:
  /// Resolves the devices on first use, because finished photos need none.
  const model::LoadOptions& loading() {
    if (loading_) return *loading_;
    const model::LoadOptions resolved = loading_of(options_);
    set_threads(infer::share_threads(options_.threads, true, infer::devices_of(resolved)).model);
    return loading_.emplace(resolved);
  }

  /// Only a `final` verdict may hash the input or time a model. The others estimate the work.
  void judge(FileJob& job, bool final) {
    std::function<std::string()> selected;
    if (const auto* name = std::get_if<NamedModel>(&options_.model)) {
      selected = [this, name] { return identity_of(*name); };
    } else if (final) {
      selected = [&] { return selected_identity(job); };
    }
    const auto settings = [this](const std::string& model) {
      if (settings_.empty()) settings_ = known_settings(options_);
      return settings_[model];
    };
    look_for_result(job, options_, rules_, selected, /*may_hash=*/final, settings);
    if (job.done && !progress_) total_ -= std::exchange(job.cost, 0);
  }

  std::string selected_identity(const FileJob& job) {
    turn_to(job);
    return identity_of(job.photo ? model_for_photo(job)
                                 : model_for_video(options_for(job, options_), shared_));
  }

  std::string identity_of(const std::string& name) {
    std::string& identity = identities_[name];
    if (identity.empty())
      identity = infer::model_identity(infer::find_models(name, options_.denoise));
    return identity;
  }

  /// Warns if outputs were kept although the default model has changed since they were written.
  void warn_of_new_default() try {
    if (std::ranges::none_of(jobs_, &FileJob::done)) return;
    const std::string name = implicit_default(options_, loading().device.is_cuda());
    if (name.empty()) return;
    const std::string model = short_hash(identity_of(name));
    const auto others = std::ranges::count_if(
        jobs_, [&](const FileJob& job) { return !job.made_by.empty() && job.made_by != model; });
    if (others == 0) return;
    report_.warn(fmt::format(
        "kept {} of {} outputs that another model made; the default is now {}. To upscale them "
        "again, add --model {} --resume --overwrite",
        others, jobs_.size(), name, as_typed(name)));
  } catch (const Error& error) {
    log::debug("{}", error.what());  // Finished outputs need neither a device nor a model.
  }

  void show_progress(double fraction) {
    // The progress bar starts only now, because getting the model may show one of its own.
    if (!progress_)
      progress_.emplace("upscaling", rules_.only_photos ? "megapixels" : "kB", total_);
    const std::string file = fmt::format("file {} of {}", report_.files.size() + 1, jobs_.size());
    progress_->note(is_video_ && fraction >= 1 ? file + ", " + kFinishingNote : file);
    progress_->update(finished_ + std::llround(fraction * static_cast<double>(cost_)));
  }

  void turn_to(const FileJob& job) {
    shared_.work = job.work;
    cost_ = job.cost;
    is_video_ = !job.photo;
    shared_.files = cost_ == 0 ? 1 : static_cast<double>(total_) / static_cast<double>(cost_);
  }

  /// Upscales one file, and records its result or its error. With `may_retry`, returns false
  /// instead if the output is refused, since another run may be working on it.
  bool make(FileJob& job, bool may_retry) {
    FileResult made{State::done, job.input, job.output, job.source, {}};
    const auto start = std::chrono::steady_clock::now();
    turn_to(job);
    try {
      if (rules_.judges_in_turn) judge(job, /*final=*/true);
      if (job.done) {
        made.state = job.damaged ? State::damaged : State::skipped;
        report_.damaged |= job.damaged;
        report_.run.skipped += job.damaged ? 0 : 1;
      } else {
        std::optional<ResultFolder> folder;
        if (!claim_) folder.emplace(job.output);
        job.photo ? make_photo(job, made) : make_video(job, made);
      }
    } catch (const std::exception& error) {
      const auto* known = dynamic_cast<const Error*>(&error);
      const ExitCode code = known == nullptr ? ExitCode::failed : known->code();
      if (is_fatal(code)) {
        if (!rules_.always_resumes) throw;
        log::info("{} of {} files were processed; run the same command to resume",
                  report_.files.size(), jobs_.size());
        throw;
      }
      if (may_retry && code == ExitCode::usage) return false;
      log_requested_trace(error);
      std::string text = error.what();
      text = text.substr(0, text.find('\n'));
      if (text.find(made.input) == std::string::npos) text.insert(0, made.input + ": ");
      made = {State::failed, job.input, "", job.source, {}, text, 0};
      report_.damaged = true;
      report_.warnings.push_back(made.error);
      log::warn("{}; skipping it", made.error);
    }
    made.seconds = seconds_since(start);
    finished_ += job.cost;
    report_.files.push_back(std::move(made));
    return true;
  }

  bool is_fatal(ExitCode code) const {
    return code == ExitCode::interrupted || code == ExitCode::terminated ||
           shared_.models.failed() || rules_.fatal == BatchRules::Fatal::all ||
           (rules_.fatal == BatchRules::Fatal::write_errors && code == ExitCode::failed);
  }

  std::string model_for_photo(const FileJob& job) {
    const auto read = [&] { return media::read_photo(job.input).picture; };
    Size source = job.source;
    if (source == Size{}) {
      const media::Frame image = read();
      source = {image.width, image.height};
    }
    return shared_.model_for(options_,
                             {loading(), source, requested_output(source, options_.size), 1, read});
  }

  void make_photo(const FileJob& job, FileResult& made) {
    const std::string model = model_for_photo(job);
    if (!photos_ || model != photo_model_) {
      photos_.reset();
      const auto models = shared_.models.open(model, loading(), options_.denoise);
      report_.model = shared_.models.description();
      photos_.emplace(options_, models);
      photo_model_ = model;
      if (rules_.only_photos) {
        log::info("{} -> {} with {} on {}", report_.input, report_.output, report_.model,
                  report_.device);
      }
    }
    shared_.fraction_done(0);
    photos_->make(job, claim_, shared_, made, report_);
    ++report_.run.frames;
  }

  void make_video(const FileJob& job, FileResult& made) {
    media::require_all_pictures_read(job.input);
    const FileReport one = upscale_video(options_for(job, options_), shared_);
    if (!one.precision.empty()) report_.precision = one.precision;
    add(report_.run, one.run);
    report_.model = one.model;
    report_.warnings.insert(report_.warnings.end(), one.warnings.begin(), one.warnings.end());
    report_.damaged |= one.damaged;
    if (one.damaged) {
      made.state = State::damaged;
      // Mark the output, so that the next run reports the damage too.
      media::mark_result(job.output, std::string(infer::kDamagedMark) +
                                         shared_.work.mark(shared_.models.identity()));
    }
    made.source = one.source;
    made.result = one.run.output;
    made.frames = one.run.frames;
  }

  const FileOptions& options_;
  BatchRules rules_;
  std::vector<FileJob> jobs_;
  SharedRun shared_;
  FileReport report_;
  std::shared_ptr<OutputClaim> claim_;  ///< The lock on the output, if there is only one.
  std::optional<model::LoadOptions> loading_;
  std::map<std::string, std::string> identities_;  ///< of the selected models, by name
  std::map<std::string, infer::ModelRecord> settings_;
  std::optional<PhotoMaker> photos_;
  std::string photo_model_;    ///< The name of the model that `photos_` uses.
  std::int64_t total_ = 0;     ///< The cost of all files that are not known to be done.
  std::int64_t cost_ = 0;      ///< The cost of the current file.
  std::int64_t finished_ = 0;  ///< The total cost of the files processed so far.
  bool is_video_ = false;      ///< Whether the current file is a video.
  std::optional<Progress> progress_;
};

}  // namespace

FileReport upscale_batch(const FileOptions& options, const FoundInputs& found) {
  const auto start = std::chrono::steady_clock::now();
  const BatchRules rules = rules_of(found.kind);
  if (rules.only_photos) refuse_video_options(options);
  media::WriterOptions writing = options.writing;
  writing.source = searched_folder(options.input);
  if (rules.lock == BatchRules::Lock::folder) {
    writing.claim = media::claim_output(options.output, writing, media::OutputKind::photo_folder);
  } else if (rules.lock == BatchRules::Lock::each_file) {
    media::check_output(options.output, writing, media::OutputKind::photo_folder);
  }
  log_skipped_files(found.others);
  FileReport report = BatchRun(options, rules, plan_files(found, options)).run(writing);
  report.run.times.wall = seconds_since(start);
  if (rules.only_photos && report.run.frames + report.run.skipped == 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("none of the photos in {} can be upscaled", report.input));
  }
  return report;
}

}  // namespace oasis::jobs
