#include "jobs/verify_file.h"

#include <fmt/format.h>

#include <cmath>
#include <string>

#include "core/interrupt.h"
#include "core/progress.h"
#include "core/url.h"
#include "jobs/batch/file_plan.h"
#include "jobs/batch/find_inputs.h"
#include "media/decode/copied_range.h"
#include "media/encode/constant_rate.h"
#include "media/file_kind.h"
#include "media/stream_address.h"
#include "media/streams/stream_check.h"
#include "oasis/core/error.h"
#include "oasis/media/frame_range.h"

namespace oasis::jobs {
namespace {

/// `find_fault` for a Y4M output. Y4M has no timestamps and no other streams, but repeats frames to
/// preserve their timing.
std::string find_fault_in_y4m(media::RangedReader& originals, const media::VideoInfo& source,
                              media::VideoReader& result, std::int64_t& frames) {
  media::ConstantRate expected(source, /*whole=*/!originals.pts_range());
  media::Frame frame;
  while (originals.next(frame)) {
    throw_if_interrupted();
    expected.add(frame);
  }
  expected.finish();
  for (frames = 0; result.skip(frame); ++frames) throw_if_interrupted();
  if (frames != expected.frames()) {
    return fmt::format("it has {} instead of {} frames", frames, expected.frames());
  }
  return result.damaged() ? "it is damaged" : "";
}

/// Returns what is wrong with the output, or an empty string. Sets `frames` to the frame count.
std::string find_fault(const FileOptions& options, std::int64_t& frames) {
  media::ReaderOptions reading = options.reading, plain;
  reading.quiet = plain.quiet = plain.allow_hdr = true;
  reading.scans_alpha = false;  // Only the timestamps are compared.
  media::survey_excerpt(options.input, reading, options.range);
  const auto source = media::VideoReader::open(options.input, reading);
  const auto result = media::VideoReader::open(options.output, plain);
  media::RangedReader originals(*source, options.range);
  if (media::names_y4m(options.output)) {
    return find_fault_in_y4m(originals, source->info(), *result, frames);
  }
  const bool timed = !source->info().image_folder && media::is_written_video(options.output);
  const double source_tick = source->info().time_base.value();
  const double result_tick = result->info().time_base.value();
  Progress progress("checking", "frames", originals.expected_frames());
  media::Frame original, made;
  std::int64_t first_original = 0, first_made = 0, last_end = 0;
  media::VideoTimes times;
  for (frames = 0; originals.next(original); ++frames) {
    throw_if_interrupted();
    if (!result->skip(made)) {
      const std::int64_t present = frames;
      while (originals.next(original)) ++frames;
      return fmt::format("it ends early, after {} of {} frames", present, frames + 1);
    }
    if (frames == 0) {
      first_original = original.pts;
      first_made = made.pts;
    }
    const double due = static_cast<double>(original.pts - first_original) * source_tick;
    const double shown = static_cast<double>(made.pts - first_made) * result_tick;
    constexpr double tolerance = 0.002;  // seconds; Matroska timestamps are whole milliseconds
    if (timed && std::abs(due - shown) > tolerance) {
      return fmt::format("frame {} has the timestamp {:.3f} s, but {:.3f} s in the source", frames,
                         shown, due);
    }
    last_end = original.pts + original.duration;
    progress.update(frames + 1);
  }
  progress.finish();
  if (result->skip(made))
    return fmt::format("it has more than the {} frames of the source", frames);
  if (result->damaged()) return "it is damaged";
  if (!timed || media::is_pipe(options.input)) return "";
  times.source_start = static_cast<double>(first_original) * source_tick;
  times.result_start = static_cast<double>(first_made) * result_tick;
  times.range = originals.pts_range();
  const bool ends_with_frame = options.range.end_frame != media::FrameRange{}.end_frame &&
                               !std::isfinite(options.range.end_second);
  const auto compare_until = [&](std::int64_t end) {
    times.length = static_cast<double>(end - first_original) * source_tick;
    if (ends_with_frame) times.range = {first_original, end};
    return media::compare_streams(options.input, options.output, source->info(), times);
  };
  std::string fault = compare_until(last_end);
  // The last frame of an excerpt may also stay on screen until the source's next one begins.
  if (!fault.empty() && ends_with_frame && source->skip(original) && original.pts != last_end &&
      compare_until(original.pts).empty()) {
    fault.clear();
  }
  return fault;
}

bool verify(const FileOptions& options) {
  std::int64_t frames = 0;
  const std::string fault = find_fault(options, frames);
  fmt::print("{} {} {}{}\n", options.output.string(), fault.empty() ? "matches" : "does not match",
             without_secrets(options.input),
             fault.empty() ? fmt::format(" (frames: {})", frames) : ": " + fault);
  return fault.empty();
}

}  // namespace

ExitCode verify_files(const FileOptions& options) {
  if (media::names_output_pipe(options.output)) {
    throw Error(ExitCode::usage, "--verify reads a finished OUT, which a pipe is not: name a file");
  }
  const FoundInputs found = find_inputs(options);
  if (rules_of(found.kind).lock == BatchRules::Lock::output) {
    return verify(options) ? ExitCode::done : ExitCode::failed;
  }
  log_skipped_files(found.others);
  bool good = true;
  for (const FileJob& job : plan_files(found, options)) {
    FileOptions one = options;
    one.input = job.input;
    one.output = job.output;
    try {
      good &= verify(one);
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      fmt::print("{}\n", error.what());
      good = false;
    }
  }
  return good ? ExitCode::done : ExitCode::batch_partly_failed;
}

}  // namespace oasis::jobs
