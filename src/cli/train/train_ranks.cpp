#include "cli/train/train_ranks.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "catalogue/usual_paths.h"
#include "cli/train/closing_advice.h"
#include "config/yaml_merge.h"
#include "core/duration.h"
#include "core/interrupt.h"
#include "core/program.h"
#include "core/progress.h"
#include "core/terminal.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/distributed/launch_ranks.h"
#include "train/end_run.h"
#include "train/kinds/run_kind.h"
#include "train/loop/training_loop.h"
#include "train/run/finished_run.h"
#include "train/run/output_lock.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/run/script_copy.h"
#include "train/start_run.h"
#include "trainable/run_record.h"

namespace oasis::cli {
namespace {

void print_dry_run(const train::TrainConfig& config, const train::DryRun& run,
                   const JsonOutput& output) {
  if (!run.finite) log::warn("a loss or gradient was not finite: check the weights and settings");
  if (output.wanted) {
    const nlohmann::json report = {{"trained_parameters", run.trained},
                                   {"frozen_parameters", run.frozen},
                                   {"step_seconds", run.step_seconds},
                                   {"total_seconds", run.total_seconds},
                                   {"peak_bytes", run.peak_bytes},
                                   {"finite", run.finite},
                                   {"evaluated_frames", run.evaluated_frames}};
    write_json(report.dump() + "\n", output.file);
  }
  if (!output.prints_text()) return;
  fmt::print("parameters trained  {:>14}\nparameters frozen   {:>14}\n", run.trained, run.frozen);
  fmt::print("steps               {:>14}\nsamples per step    {:>14}\n", config.steps,
             config.global_batch);
  fmt::print("seconds per step    {:>14.2f}   (mean of 3 after one warm-up step)\n",
             run.step_seconds);
  fmt::print("estimated run time  {:>14}   (without saving, validation and evaluation)\n",
             format_duration(run.total_seconds));
  if (config.evaluation) {
    fmt::print("evaluated frames    {:>14}   (shared by the ranks, every {} steps)\n",
               run.evaluated_frames, std::min(config.validate_every, config.steps));
  }
  fmt::print("peak memory         {:>10.2f} GiB\n",
             static_cast<double>(run.peak_bytes) / (1 << 30));
}

/// Throws if there is no GPU and training on the CPU would take a day or more.
void refuse_endless_run(const train::TrainConfig& config) {
  if (!parse_device("").is_cpu()) return;
  const double days = config.kind->cpu_days(config);
  if (days < 1) return;
  const std::string time = days < 2 ? "more than a day" : fmt::format("over {:.0f} days", days);
  throw Error(ExitCode::usage, fmt::format("there is no GPU, and on a CPU this run would take {}; "
                                           "pass --device cpu to run it anyway",
                                           time));
}

/// Warns if `--set` changes AdamW's learning rate but not Muon's, which most parameters follow.
void warn_of_unchanged_muon(const TrainOptions& options, const train::TrainConfig& config) {
  const auto is_set = [&options](const char* key) {
    return config::sets_key(options.overrides, "optimizer", key);
  };
  const double muon = config.optimizer.muon_rate;
  if (muon == 0 || is_set("muon") || !is_set("lr")) return;
  log::warn("optimizer.lr does not affect Muon's matrices: set optimizer.muon (now {}) too", muon);
}

/// The checks and messages that only the program has at the start of a run.
void announce_run(const TrainOptions& options, const train::RunSession& session,
                  c10::Device device) {
  const train::TrainConfig& config = session.config;
  if (options.resume.empty() && !options.dry_run) {
    train::refuse_to_overwrite(config.output, how_to_continue(config));
  }
  if (options.device.empty() && !options.dry_run) refuse_endless_run(config);
  if (options.dry_run && session.leads() && options.json.prints_text()) {
    const std::string table = config.kind->describe_vram(config, device, session.placement.world,
                                                         terminal::width(terminal::Stream::out));
    if (!table.empty()) fmt::print("{}\n", table);
  }
  const std::string start = config.start.empty() ? stated_start(config) : config.start;
  log::info("start: {}; output: {}", start.empty() ? "a new model" : start, config.output.string());
  if (session.leads()) warn_of_unchanged_muon(options, config);
}

int train_model(const TrainOptions& options, train::RunSession& session,
                const train::Extensions& extensions, const std::string& script) {
  // An invalid device is reported before the videos are scanned.
  const c10::Device device = parse_device(options.device);
  const train::TrainConfig& config = session.config;
  const bool leads = session.leads();
  train::Trainer trainer = start_run(session,
                                     {.device = options.device,
                                      .overrides = options.overrides,
                                      .dry_run = options.dry_run,
                                      .advises = !options.no_advice,
                                      .check = [&] { announce_run(options, session, device); }},
                                     extensions);
  // Close the start checkpoint, so that deleting it during the run frees its disk space.
  catalogue::pin_run_models();
  if (options.dry_run) {
    const train::DryRun cost = trainer.dry_run();
    if (leads) print_dry_run(config, cost, options.json);
    return 0;
  }
  if (!options.resume.empty()) trainer.resume();
  if (leads) train::keep_script(config, script);
  const auto finished_before = leads ? train::finished_step(config.output) : std::nullopt;
  const train::TrainingResult result = trainer.run();
  const std::optional<train::RunResult> summary = end_run(session, trainer, result);
  if (summary && !options.no_advice) give_advice(config, trainer.scores(), *summary);
  if (leads && options.json.wanted) {
    const train::StepTimes times = trainer.times();
    const nlohmann::json report = {
        {"step", result.step},
        {"skipped", result.skipped},
        {"loss", result.last_loss},
        {"model", (config.output / "model").string()},
        {"timed", {{"steps", times.steps}, {"seconds", times.seconds}, {"waited", times.waited}}},
        {"comparison", train::result_json(summary)["comparison"]},
        {"result", train::result_json(summary)}};
    write_json(train::json_line(report), options.json.file);
  }
  if (result.signal == SIGTERM) return static_cast<int>(ExitCode::terminated);
  if (result.signal == SIGINT) return static_cast<int>(ExitCode::interrupted);
  if (leads && !trainer.times().has_trained &&
      (finished_before == result.step ||
       !train::changes_after_the_end(config, session.stored).empty())) {
    report_nothing_trained(config, session.stored, result.step);
    return 0;
  }
  log::info("done: {} steps, {} skipped; the model is in {}", result.step, result.skipped,
            (config.output / "model").string());
  return 0;
}

}  // namespace

int train_as_rank(const TrainOptions& options, const train::TrainConfig& config,
                  const train::Placement& placement, const train::Extensions& extensions,
                  const std::string& script) {
  if (placement.rank != 0) {
    log::set_level(log::Level::warn);
    Progress::silence(true);
  }
  survive_failed_writes();
  train::RunSession session(config, placement);
  return session.ranks.run([&] { return train_model(options, session, extensions, script); });
}

int launch_this_program(int processes) {
  std::ifstream file("/proc/self/cmdline");
  std::vector<std::string> words;
  for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
  if (words.empty()) throw Error("/proc/self/cmdline cannot be read: is /proc mounted?");
  std::vector<char*> arguments(words.size() + 1, nullptr);
  for (std::size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  return train::launch_ranks(processes, arguments.data());
}

}  // namespace oasis::cli
