#include "jobs/upscale_video.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <memory>
#include <optional>

#include "core/clock.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "core/threads.h"
#include "jobs/frame_format.h"
#include "jobs/plan/encoder_threads.h"
#include "jobs/plan/plan_fields.h"
#include "jobs/resume/journal.h"
#include "jobs/resume/video_parts.h"
#include "media/encode/output_closed.h"
#include "media/encode/output_codec.h"
#include "media/file_kind.h"
#include "media/stream_address.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

/// Returns `options.writing` with a claim, which locks the output against other runs while it
/// lives.
media::WriterOptions claim_output(const FileOptions& options) {
  media::WriterOptions writing = options.writing;
  if (!media::is_pipe(options.input)) writing.source = options.input;
  if (options.resume && writing.source.empty()) {
    throw Error(ExitCode::usage, "--resume: a pipe cannot be read again; pass a file");
  }
  if (is_distilled(options.model) && media::names_output_pipe(options.output)) {
    throw Error(ExitCode::usage,
                "--like saves its network next to OUT, which must not be a pipe: write a file");
  }
  fs::path target = options.output;
  if (options.resume) writing.parts = Journal::folder_of(options.output);
  if (media::names_y4m(target)) {  // the Y4M writer refuses parts, whether they are planned or not
    writing.claim = media::VideoWriter::claim(target, writing);
    return writing;
  }
  if ((options.video_shard.part > 0 || options.video_shard.join) &&
      !Journal::is_in(writing.parts)) {
    throw Error(ExitCode::usage,
                fmt::format("{} is not planned yet: run --plan N first", options.output.string()));
  }
  // Several parts may be processed at the same time, so each claims a file in its own folder.
  if (options.video_shard.part > 0) {
    writing.parts = part_folder(writing.parts, options.video_shard.part);
    fs::create_directories(writing.parts);
    target = writing.parts / ("video" + options.output.extension().string());
  }
  writing.part_frames = static_cast<int>(options.scene.part_frames);
  writing.claim = media::VideoWriter::claim(target, writing);
  return writing;
}

/// Starts or reopens the journal of `--resume`. Without that option, only logs a hint if a journal
/// exists.
std::optional<Journal> open_journal(const FileOptions& options, const PlannedVideo& video,
                                    const InputIdentity& input) {
  const auto folder = Journal::folder_of(options.output);
  if (!options.resume) {
    if (Journal::is_in(folder)) {
      log::info("{} holds the parts of an interrupted run: add --resume to continue from them",
                folder.string());
    }
    return std::nullopt;
  }
  Journal::Record record = journal_record(options, video.plan);
  record.settled[kVideoParts] = plan_video_parts(options, video);
  const std::string& program = video.plan.model_identity.program;
  if (!program.empty()) record.settled[kModelProgram] = program;
  const std::string& adapter = video.plan.model_identity.adapter;
  if (!adapter.empty()) record.settled[kModelAdapter] = adapter;
  Journal journal(folder, record.work, record.settled, input);
  const std::string redo = fmt::format("delete {} to start from scratch", folder.string());
  if (!video.plan.model_identity.settings.accepts(journal.settled(kModelSettings), redo)) {
    throw Error(ExitCode::usage,
                fmt::format("--resume: this job began with other settings in model.yaml of {}: "
                            "restore them, or {}",
                            video.plan.model, redo));
  }
  if (!infer::accepts_adapter(journal.settled(kModelAdapter), adapter, redo)) {
    throw Error(ExitCode::usage,
                fmt::format("--resume: this job began with other code in the adapter of {}: "
                            "restore that code, or {}",
                            video.plan.model, redo));
  }
  infer::warn_of_changed_program(journal.settled(kModelProgram), video.plan.model_identity, redo);
  return journal;
}

std::unique_ptr<media::VideoWriter> open_writer(const FileOptions& options, const JobPlan& plan,
                                                const PartSpan& span,
                                                std::optional<Journal>& journal) {
  media::WriterOptions writing = plan.writing;
  writing.first_frame = span.first;
  for (int part = 1; options.video_shard.part > 0 && part <= span.parts; ++part) {
    if (part == options.video_shard.part) continue;
    writing.peer_parts.push_back(part_folder(Journal::folder_of(options.output), part));
  }
  const Size size = plan.frames.output;
  try {
    return media::VideoWriter::create(options.output, writing,
                                      output_info(plan.source, size, plan.frames.to_sdr),
                                      static_cast<int>(size.width), static_cast<int>(size.height));
  } catch (...) {
    if (journal && !journal->continues()) journal->remove();
    throw;
  }
}

void log_start(const VideoShard& video_shard, const std::optional<Journal>& journal,
               const PartSpan& span, std::int64_t first) {
  if (video_shard.part > 0) {
    log::info("part {}: frames {} to {}, starting at {}", video_shard.part, span.first,
              span.end - 1, first);
  } else if (journal && journal->continues()) {
    log::info("resuming after {} finished frames", first);
  } else if (journal) {
    log::info("nothing to resume: starting from scratch, with finished parts kept in {}",
              journal->folder().string());
  }
}

/// Logs the plan in one line, and returns a report that describes it and has no results yet.
FileReport announce_plan(const FileOptions& options, const PlannedVideo& video,
                         const std::string& codec, const SharedRun& shared) {
  const JobPlan& plan = video.plan;
  const Size source{plan.source.width, plan.source.height};
  FileReport report{options.input,
                    options.output,
                    shared.models.description(),
                    infer::device_names(plan.loading),
                    precision_name(plan.loading.precision),
                    codec,
                    source};
  const Size input = plan.network_input, output = plan.frames.output;
  log::info("{} ({}x{}{}) -> {} ({}x{}, {}) with {} on {}", report.input, source.width,
            source.height,
            input == source ? "" : fmt::format(", prescaled to {}x{}", input.width, input.height),
            report.output, output.width, output.height, codec, report.model, report.device);
  if (plan.frames.separate_frames && !options.video_shard.join) {
    log::info(
        "{}: the images are unrelated, so each is upscaled on its own; --photos also keeps their "
        "names, --no-photos treats them as a video",
        report.input);
  }
  return report;
}

/// Saves the frames that an interrupted or failed run has finished, if they form a playable file.
void leave_unfinished(media::VideoWriter& writer) {
  try {
    const auto file = writer.leave_unfinished();
    if (!file.empty()) log::info("the finished frames are in {}", file.string());
  } catch (const std::exception& error) {
    log::warn("the finished frames could not be saved: {}", error.what());
  }
}

void advise_on_encoder(const fs::path& output, const JobPlan& plan) {
  const Size size = plan.frames.output;
  std::string nvenc;
  if (!media::names_images(output)) {
    nvenc = media::nvenc_alternative(output, plan.writing,
                                     output_info(plan.source, size, plan.frames.to_sdr),
                                     static_cast<int>(size.width), static_cast<int>(size.height));
  }
  const std::string advice = encoder_bottleneck_advice({.codec = plan.writing.codec,
                                                        .threads = plan.writing.threads,
                                                        .cpus = cpu_count(),
                                                        .on_gpu = !plan.loading.device.is_cpu(),
                                                        .recorded = !plan.writing.parts.empty(),
                                                        .nvenc = nvenc});
  if (!advice.empty()) log::info("{}", advice);
}

/// Wraps `sink` so that it logs advice, once, if the encoder limits the speed.
media::NativeSink with_encoder_advice(const media::NativeSink& sink, const fs::path& output,
                                      const JobPlan& plan) {
  if (plan.writing.codec == "exr" || media::names_y4m(output)) return sink;
  return {sink.layout,
          [write = sink.write, output, &plan, load = EncoderLoad(),
           start = std::chrono::steady_clock::now()](const media::NativeFrame& frame) mutable {
            const double begin = seconds_since(start);
            write(frame);
            if (load.saturated_by(begin, seconds_since(start))) advise_on_encoder(output, plan);
          }};
}

/// Reads, upscales and writes the frames from `first` to `end`.
infer::UpscaleReport run_frames(const PlannedVideo& video, const fs::path& output,
                                media::VideoWriter& writer, std::int64_t first, std::int64_t end,
                                const FractionDone& fraction_done) {
  const media::NativeSource frames = video.frames();
  const media::NativeSink sink =
      with_encoder_advice(media::native_sink(writer), output, video.plan);
  // The speed and the remaining time count only the frames that this run processes.
  const std::int64_t expected =
      std::max<std::int64_t>(0, std::min(end, video.range->expected_frames()) - first);
  std::optional<Progress> progress;
  if (!fraction_done) progress.emplace("upscaling", "frames", expected);
  if (fraction_done) fraction_done(0);
  std::atomic<std::int64_t> next = first;
  infer::UpscaleReport run = video.run->run(
      // Reading continues until frame `end` is reached in the output, because the last frames may
      // need later ones as context.
      [&](media::NativeFrame& frame) { return next < end && frames(frame); },
      {sink.layout,
       [&](const media::NativeFrame& frame) {
         if (next < end) sink.write(frame);
         ++next;
       }},
      [&](std::int64_t all) {
        const std::int64_t done = std::min(all, end) - first;
        if (progress) {
          progress->update(done);
          progress->note(done == expected ? kFinishingNote : "");
        } else if (expected > 0) {
          fraction_done(std::min(1.0, static_cast<double>(done) / static_cast<double>(expected)));
        }
      },
      first);
  throw_if_interrupted();
  progress ? progress->note(kFinishingNote) : fraction_done(1);
  const auto start = std::chrono::steady_clock::now();
  end == PartSpan{}.end ? writer.finish() : writer.finish_parts();
  const double finishing = seconds_since(start);
  run.times.write += finishing;
  run.times.wall += finishing;
  run.output = video.plan.frames.output;
  run.frames = std::min(run.frames, end - first);
  if (progress) {
    progress->note("");
    progress->finish();
  }
  return run;
}

}  // namespace

FileReport upscale_video(const FileOptions& options, SharedRun& shared) {
  const PlannedVideo video = plan_video(options, claim_output(options), shared);
  const JobPlan& plan = video.plan;
  auto journal = open_journal(options, video, shared.work.input);
  const PartSpan span = journal ? frames_to_make(options, *journal) : PartSpan{};
  if (options.video_shard.plan > 0) {
    FileReport planned;
    planned.input = options.input;
    planned.output = options.output;
    planned.parts = span.parts;
    planned.warnings = plan.warnings;
    return planned;
  }
  const auto writer = open_writer(options, plan, span, journal);
  const std::int64_t first = span.first + writer->frames_kept();
  log_start(options.video_shard, journal, span, first);
  FileReport report = announce_plan(options, video, writer->codec(), shared);
  if (options.video_shard.join) {
    report.run.skipped = writer->frames_kept();
    report.run.output = plan.frames.output;
    writer->finish();
  } else {
    try {
      report.run =
          run_frames(video, options.output, *writer, first, span.end, shared.fraction_done);
    } catch (const media::OutputClosed& closed) {
      report.output_closed = true;
      report.run.frames = closed.frames();
      report.run.output = plan.frames.output;
    } catch (...) {
      leave_unfinished(*writer);
      throw;
    }
    report.run.skipped -= span.first;  // the frames before `span.first` belong to other parts
  }
  if (options.video_shard.part > 0) {
    if (first + report.run.frames < span.end) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{} ends earlier than when it was planned", report.input));
    }
    finish_part(plan.writing.parts);
  } else if (journal) {
    journal->remove();
  }
  report.damaged = video.reader->damaged();
  for (const auto& each : {video.reader->warnings(), plan.warnings, writer->warnings()}) {
    report.warnings.insert(report.warnings.end(), each.begin(), each.end());
  }
  return report;
}

}  // namespace oasis::jobs
