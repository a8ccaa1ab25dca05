#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/duration.h"
#include "core/memory.h"
#include "core/progress.h"
#include "jobs/upscale_file.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis::jobs {
namespace {

const std::map<FileResult::State, const char*> kStates = {
    {FileResult::State::done, "done"},
    {FileResult::State::skipped, "done before"},
    {FileResult::State::damaged, "damaged"},
    {FileResult::State::failed, "failed"}};

/// Returns this run's output megapixels per second, not counting frames from earlier runs.
double megapixels_per_second(const FileReport& report) {
  const auto pixels = [](Size size) {
    return static_cast<double>(size.width) * static_cast<double>(size.height);
  };
  const infer::UpscaleReport& run = report.run;
  if (report.output_closed) return 0;  // no timings exist if the output pipe was closed early
  double done = report.files.empty() ? static_cast<double>(run.frames) * pixels(run.output) : 0;
  for (const FileResult& file : report.files) {
    done += static_cast<double>(file.frames) * pixels(file.result);
  }
  return done / 1e6 / std::max(run.times.wall, 1e-9);
}

/// Returns the stages and their seconds. "blend" is the time that the model's thread spends outside
/// the model's own stages: on tiles, overlaps and resizing.
std::vector<std::pair<const char*, double>> stages_of(const infer::StageTimes& times) {
  const double inside = times.project + times.dit + times.decode;
  if (inside == 0) return {{"read", times.read}, {"model", times.model}, {"write", times.write}};
  return {{"read", times.read},       {"model", times.model},
          {"project", times.project}, {"dit", times.dit},
          {"decode", times.decode},   {"blend", std::max(0.0, times.model - inside)},
          {"write", times.write}};
}

std::int64_t count(const FileReport& report, FileResult::State state) {
  return std::count_if(report.files.begin(), report.files.end(),
                       [&](const FileResult& file) { return file.state == state; });
}

/// Logs how many files of a batch ended in each state, and lists the damaged and failed ones.
void log_files(const FileReport& report) {
  using State = FileResult::State;
  log::info("{}: {} files in {}", report.output, report.files.size(),
            format_duration(report.run.times.wall));
  for (const auto& [state, name] : kStates) {
    const std::int64_t files = count(report, state);
    if (files > 0) log::info("  {:<12} {:>6}", name, files);
    if (state == State::done || state == State::skipped) continue;
    constexpr std::int64_t most = 20;
    std::int64_t named = 0;
    for (const FileResult& file : report.files) {
      if (file.state != state || ++named > most) continue;
      log::info("    {}", file.error.empty() ? file.input : file.error);
    }
    if (named > most) log::info("    and {} more; --json lists them all", named - most);
  }
}

}  // namespace

void FileReport::warn(const std::string& text) { log::warn("{}", warnings.emplace_back(text)); }

ExitCode FileReport::exit_code() const {
  if (count(*this, FileResult::State::failed) > 0) return rules.some_failed;
  return damaged ? ExitCode::partly_decoded : ExitCode::done;
}

void log_report(const FileReport& report) {
  if (report.rules.lists_states) return log_files(report);
  if (report.output_closed) return;
  const auto& run = report.run;
  const std::string made =
      report.files.size() > 1
          ? fmt::format("{} photos", run.frames)
          : fmt::format("{} frames of {}x{}", run.frames, run.output.width, run.output.height);
  log::info("{}: {} in {}{}", report.output, made, format_duration(run.times.wall),
            run.skipped > 0 ? fmt::format(", plus {} from an earlier run", run.skipped) : "");
  log::info("  stage      seconds   busy");
  auto rows = stages_of(run.times);
  rows.emplace_back("wall", run.times.wall);
  for (const auto& [stage, seconds] : rows) {
    log::info("  {:<8} {:>9.2f} {:>5.0f}%", stage, seconds,
              100 * seconds / std::max(run.times.wall, 1e-9));
  }
  log::info("  {:.2f} output megapixels/s, peak memory {:.2f} GiB", megapixels_per_second(report),
            static_cast<double>(process_memory("VmHWM")) / (1LL << 30));
}

void log_damage(const FileReport& report) {
  const std::int64_t left_out = count(report, FileResult::State::failed);
  const auto all = static_cast<std::int64_t>(report.files.size());
  if (report.rules.lists_states) {
    const std::int64_t damaged = count(report, FileResult::State::damaged);
    std::string text = left_out > 0 ? fmt::format("{} of {} files failed", left_out, all) : "";
    if (damaged > 0) {
      text +=
          fmt::format("{}{} of {} files {} damaged; what could be decoded was upscaled",
                      text.empty() ? "" : ", and ", damaged, all, damaged == 1 ? "was" : "were");
    }
    log::error("{}: {}", report.input, text);
  } else if (left_out > 0) {
    log::error("{}: {} of {} photos were skipped; see the warnings", report.input, left_out,
               all + report.run.skipped);
  } else {
    log::error("{}: the input was damaged; the {} frames that could be decoded were upscaled",
               report.input, report.run.frames + report.run.skipped);
  }
}

std::string json_report(const FileReport& report) {
  const auto& run = report.run;
  nlohmann::ordered_json seconds;
  for (const auto& [stage, time] : stages_of(run.times)) seconds[stage] = time;
  seconds["wall"] = run.times.wall;
  nlohmann::ordered_json json = {{"program", "oasis-infer"},
                                 {"version", version()},
                                 {"input", report.input},
                                 {"output", report.output},
                                 {"model", report.model},
                                 {"device", report.device},
                                 {"precision", report.precision},
                                 {"codec", report.codec},
                                 {"source_size", {report.source.width, report.source.height}},
                                 {"output_size", {run.output.width, run.output.height}},
                                 {"frames", run.frames},
                                 {"frames_done_before", run.skipped},
                                 {"chunks", run.chunks},
                                 {"scene_cuts", run.scene_cuts},
                                 {"tiles", run.tiles},
                                 {"seconds", seconds},
                                 {"output_megapixels_per_second", megapixels_per_second(report)},
                                 {"peak_memory_bytes", process_memory("VmHWM")},
                                 {"damaged", report.damaged},
                                 {"warnings", report.warnings}};
  if (report.parts > 0) json["parts"] = report.parts;
  for (const FileResult& file : report.files) {
    nlohmann::ordered_json entry = {{"input", file.input},
                                    {"output", file.output},
                                    {"source_size", {file.source.width, file.source.height}},
                                    {"output_size", {file.result.width, file.result.height}},
                                    {"error", file.error}};
    if (report.rules.lists_states) {
      entry["state"] = kStates.at(file.state);
      entry["frames"] = file.frames;
      entry["seconds"] = file.seconds;
    }
    json[report.rules.lists_states ? "files" : "photos"].push_back(std::move(entry));
  }
  return json.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

}  // namespace oasis::jobs
