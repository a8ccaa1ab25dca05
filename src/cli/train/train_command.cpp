#include "cli/train/train_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "catalogue/usual_paths.h"
#include "cli/common_options.h"
#include "cli/train/check_report.h"
#include "cli/train/closing_advice.h"
#include "cli/train/data_commands.h"
#include "cli/train/run_plan.h"
#include "config/yaml_merge.h"
#include "convert/download_weights.h"
#include "convert/wan.h"
#include "core/duration.h"
#include "core/files/home_path.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/program.h"
#include "core/progress.h"
#include "core/terminal.h"
#include "core/threads.h"
#include "eval/iqa/iqa_metrics.h"
#include "oasis/cli/train.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "train/config/sections.h"
#include "train/distributed/launch_ranks.h"
#include "train/distributed/rank_device.h"
#include "train/distributed/rank_group.h"
#include "train/end_run.h"
#include "train/evaluation/run_evaluation.h"
#include "train/extensions.h"
#include "train/kinds/run_kind.h"
#include "train/loop/training_loop.h"
#include "train/precision.h"
#include "train/preparation/start_check.h"
#include "train/preparation/start_folder.h"
#include "train/run/failure_of.h"
#include "train/run/finished_run.h"
#include "train/run/missing_files.h"
#include "train/run/output_lock.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/run/script_copy.h"
#include "train/samples/training_samples.h"
#include "train/samples/used_data.h"
#include "train/start_model.h"
#include "train/start_run.h"

namespace oasis::cli {
namespace {

constexpr const char* kTrainAbout = R"(Trains OASIS, or a small per-frame network.

  oasis-train --config stage1.yaml            trains stage 1 of the paper
  oasis-train --config stage1.yaml --resume   resumes from the latest checkpoint
  oasis-train --config stage2.yaml --gpus 8   trains stage 2 on 8 GPUs
)";

constexpr const char* kTrainExamples = R"(More examples:
  oasis-train --config stage1.yaml --set optimizer.lr=5e-5 --resume
      Resume with a different learning rate.
  oasis-train --config stage1.yaml --dry-run
      Estimate the VRAM and the time that training needs.
  oasis-train --config stage1.yaml --ridge 100
      Only initialise the start model's projector, as projector_init: ridge
      does before training.

docs/configuration.md lists all keys. Use oasis-data to check, preview and pack
training data.

Exit status: 0 success, 1 failure, 2 usage or configuration error, 3 unreadable
input, 4 out of memory, 130 interrupted, 143 terminated (the last two save a
checkpoint first).)";

struct TrainOptions {
  std::filesystem::path config;
  std::vector<std::string> overrides;  ///< "a.b=c"
  std::string resume;                  ///< "auto", or empty without `--resume`
  bool dry_run = false;
  bool plan = false;
  bool list_data = false;
  bool check_start = false;
  bool no_advice = false;
  bool download_weights = false;
  bool print_config = false;
  bool check_data = false;
  int preview = 0;      ///< The number of clips on the contact sheet; 0: no preview.
  PackOptions packing;  ///< If this names a folder, the command only writes samples there.
  int ridge = 0;        ///< The number of samples to fit the projector on; 0: no fit.
  int processes = 1;    ///< The number of processes (ranks) to start on this machine.
  std::string device;   ///< empty: a GPU if there is one
  int threads = 0;
  JsonOutput json;
};

/// Parses the command line. Returns nullopt after `--help` or `--version`. Throws `oasis::Error`
/// (usage).
std::optional<TrainOptions> parse_options(int argc, char** argv) {
  CLI::App app(kTrainAbout, "oasis-train");
  app.set_version_flag("--version", version());
  app.footer(kTrainExamples);
  TrainOptions options;
  app.add_option("--config", options.config,
                 "Training configuration: a YAML file, or a bundled one such as stage1.yaml")
      ->option_text("FILE")
      ->required();
  app.add_option("--set", options.overrides,
                 "Override a configuration key, such as optimizer.lr=5e-5; repeatable")
      ->option_text("KEY=VALUE")
      ->allow_extra_args(false);
  add_output_key_option(app, options.overrides);
  auto* resume =
      app.add_option("--resume", options.resume,
                     "Resume from the latest checkpoint, or start from scratch if there is none")
          ->expected(0, 1)
          ->option_text("[auto]")
          ->check([](const std::string& value) -> std::string {
            if (value.empty() || value == "auto") return "";
            return fmt::format(
                "it takes no checkpoint, but continues from the newest one in the output. To go "
                "back to {0}, move the later ones out of checkpoints/ and pass --resume; to start "
                "a new run from its weights, pass --set start={0} and another --out",
                as_typed(value));
          });
  app.add_flag("--dry-run", options.dry_run,
               "Load everything, time three steps, and print the estimated run time and VRAM "
               "use; save nothing");
  auto* plan = app.add_flag(
      "--plan", options.plan,
      "Check that the weights exist and that the run fits in memory, print the RAM and disk "
      "that it needs, and exit; read no training clip");
  app.add_flag("--list-data", options.list_data,
               "Index the clips too, and list the files that the run would use in --json")
      ->needs(plan);
  auto* check_start = app.add_flag("--check-start", options.check_start,
                                   "Test the base model's VAE and DiT on a few training crops, "
                                   "warn if they seem wrong, and exit");
  app.add_flag("--no-advice", options.no_advice, "Print no verdict at the end, as for a trial");
  app.add_flag("--download-weights", options.download_weights,
               "Download the published weights that the configuration needs, and exit");
  app.add_flag("--print-config", options.print_config,
               "Print each KEY=VALUE of the configuration, its bases and --set, with the defaults, "
               "and exit");
  auto* ridge =
      app.add_option("--ridge", options.ridge,
                     "Fit the start model's projector to its VAE encoder by ridge regression on N "
                     "training samples, print the quality of the fit, and exit")
          ->expected(0, 1)
          ->option_text("[N]")
          ->default_str("100")
          ->check(CLI::PositiveNumber);
  auto* device = add_device_option(app, options.device);
  auto* processes = app.add_option("--processes", options.processes,
                                   "Number of data-parallel processes to start on this machine; "
                                   "with GPUs, process i uses GPU i");
  auto* gpus =
      app.add_option("--gpus", options.processes,
                     "Train on N GPUs of this machine; equivalent to --device cuda --processes N")
          ->excludes(processes)
          ->excludes(device);
  add_threads_option(app, options.threads);
  add_verbosity_options(app);
  std::string json;
  add_json_option(app, json, "Result");
  begin_group(app, "Training data (as in oasis-data, but with this program's own operators)");
  auto* check = app.add_flag("--check-data", options.check_data,
                             "Check the training and validation clips, list their problems, and "
                             "exit");
  auto* preview = app.add_option("--preview", options.preview,
                                 "Draw N degraded training samples into preview.png in the output "
                                 "folder, and exit")
                      ->check(CLI::Range(1, 64));
  auto* pack = app.add_option("--degrade-to", options.packing.folder,
                              "Write degraded training samples, or with --whole a test set, into "
                              "this folder, and exit. With your own dataset or operators, a "
                              "folder that has samples needs --resume")
                   ->option_text("FOLDER");
  add_pack_options(app, options.packing);
  begin_group(app, "Options");
  plan->excludes(check, preview, pack, ridge);
  check_start->excludes(plan, check, preview, pack, ridge);
  for (auto* count : {processes, gpus}) {
    count->check(CLI::Range(1, 1024));
    for (auto* other : {check, preview, pack, ridge}) count->excludes(other);
  }
  if (!parse_command_line(app, "oasis-train", argc, argv)) return std::nullopt;
  options.json = json_output(app, json);
  if (resume->count() > 0) options.resume = "auto";
  options.packing.resume = resume->count() > 0;
  if (gpus->count() > 0) options.device = "cuda";
  if (options.processes > 1 && options.device.starts_with("cuda:")) {
    throw Error(ExitCode::usage,
                "--processes uses one GPU per process: pass --device cuda without an index");
  }
  return options;
}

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

void print_fit(const train::TrainConfig& config, int samples, const train::RidgeFit& fit,
               const JsonOutput& output) {
  const std::string file = (config.start / "projector.safetensors").string();
  if (output.wanted) {
    const auto json = [](const train::FitQuality& quality) -> nlohmann::ordered_json {
      return {{"r2", quality.r2}, {"rmse", quality.rmse}, {"deviation", quality.deviation}};
    };
    auto channels = nlohmann::ordered_json::array();
    for (const auto& channel : fit.channels) channels.push_back(json(channel));
    const nlohmann::ordered_json report = {{"projector", train::as_recorded(file)},
                                           {"samples", samples},
                                           {"positions", fit.rows},
                                           {"all", json(fit.all)},
                                           {"channels", std::move(channels)}};
    write_json(report.dump() + "\n", output.file);
  }
  if (!output.prints_text()) return;
  fmt::print("{}: fitted on {} positions of {} samples\n", file, fit.rows, samples);
  fmt::print("channel      R2     RMSE  latent std\n");
  const auto row = [](const std::string& name, const train::FitQuality& quality) {
    fmt::print("{:>7}  {:>6.3f}  {:>7.4f}  {:>7.4f}\n", name, quality.r2, quality.rmse,
               quality.deviation);
  };
  for (std::size_t i = 0; i < fit.channels.size(); ++i) row(std::to_string(i), fit.channels[i]);
  row("all", fit.all);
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
                const train::Extensions& extensions, const TrainScript& script) {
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
  if (leads) train::keep_script(config, script.text);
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

int train_as_rank(const TrainOptions& options, const train::TrainConfig& config,
                  const train::Placement& placement, const train::Extensions& extensions,
                  const TrainScript& script) {
  if (placement.rank != 0) {
    log::set_level(log::Level::warn);
    Progress::silence(true);
  }
  survive_failed_writes();
  train::RunSession session(config, placement);
  return session.ranks.run([&] { return train_model(options, session, extensions, script); });
}

/// Starts the ranks with the full command line of this process. The arguments of `train_main` may
/// be incomplete: a user's program may have removed its own subcommand from them.
int launch_this_program(int processes) {
  std::ifstream file("/proc/self/cmdline");
  std::vector<std::string> words;
  for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
  if (words.empty()) throw Error("/proc/self/cmdline cannot be read: is /proc mounted?");
  std::vector<char*> arguments(words.size() + 1, nullptr);
  for (std::size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  return train::launch_ranks(processes, arguments.data());
}

/// Converts an installed Wan2.1 if the start model is missing, so that stage 1 needs no other
/// command before it. Does nothing under a multi-process launcher, whose ranks would race.
void convert_wan_start(const TrainOptions& options, const train::Extensions& extensions) {
  if (std::filesystem::exists(catalogue::kWanStart) ||
      train::find_placement(train::process_environment).world > 1) {
    return;
  }
  convert::WanOptions wan;
  wan.out = train::wan_start_to_convert(options.config, options.overrides,
                                        train::supplied_by(extensions));
  if (wan.out.empty()) return;
  log::info("{} is missing: converting the installed Wan2.1", wan.out.string());
  convert::from_wan(wan);
}

/// Checks all keys, and returns the options of the section `evaluation`, or none with no metrics.
eval::EvaluationOptions read_evaluation_keys(const TrainOptions& options,
                                             const train::Extensions& extensions) {
  const auto section =
      train::read_train_keys(options.config, options.overrides, train::supplied_by(extensions))
          .evaluation;
  return section ? train::evaluation_options(*section) : eval::EvaluationOptions();
}

int download_weights(const TrainOptions& options, const train::Extensions& extensions) {
  auto entries =
      train::weights_to_download(options.config, options.overrides, train::supplied_by(extensions));
  eval::EvaluationOptions evaluation = read_evaluation_keys(options, extensions);
  for (const std::string& entry : eval::weights_of(evaluation.metrics, evaluation.protocol)) {
    if (std::ranges::count(entries, entry) == 0) entries.push_back(entry);
  }
  convert::download_weights(entries);
  evaluation.download_iqa_weights = true;
  return static_cast<int>(eval::prepare_iqa_metrics(evaluation));
}

}  // namespace

int run_train(int argc, char** argv, const train::Extensions& extensions,
              const TrainScript& script) {
  const auto options = parse_options(argc, argv);
  if (!options) return 0;
  const auto load_root = [&options] {
    return config::ConfigNode::load(train::find_config(options->config), options->overrides);
  };
  if (options->print_config) {
    const auto root = load_root();
    for (const auto& [key, setting] : train::read_settings(root, train::supplied_by(extensions))) {
      fmt::print("{}={}\n", key, setting.value);
    }
    const std::string problem =
        train::failure_of([&] { read_evaluation_keys(*options, extensions); });
    if (!problem.empty()) log::warn("training would refuse this configuration: {}", problem);
    return 0;
  }
  if (options->download_weights) {
    install_interrupt_handlers();
    return download_weights(*options, extensions);
  }
  const bool makes_data =
      options->check_data || options->preview > 0 || !options->packing.folder.empty();
  if (extensions.samples && (options->check_data || options->packing.whole)) {
    throw Error(ExitCode::usage,
                "--check-data and --whole read data.train, but this program has its own samples: "
                "use --preview, or --degrade-to without --whole");
  }
  if (!makes_data) convert_wan_start(*options, extensions);
  const bool launches = options->processes > 1 && !options->plan && !options->check_start &&
                        !train::is_launched_rank();
  const train::Supplied supplied = train::supplied_by(extensions);
  if (script.open_samples && !makes_data && !launches) {
    script.open_samples(train::load_train_config(options->config, options->overrides,
                                                 train::ConfigUse::launch, supplied),
                        load_root());
  }
  train::TrainConfig config =
      makes_data || launches
          ? train::load_train_config(options->config, options->overrides,
                                     makes_data ? train::ConfigUse::data : train::ConfigUse::launch,
                                     supplied)
          : train::load_config_of_rank(options->config, options->overrides, options->device,
                                       extensions);
  if (makes_data && script.open_samples) {
    script.open_samples(config, load_root());
  } else if (makes_data && extensions.samples) {
    train::configure_inference(load_root(), extensions.configure);
  }
  check_report(options->json, config);
  if (options->plan) {
    const train::StoredRun stored(config.output);
    train::keep_stored_checkpoints(config, stored, options->overrides, /*reports=*/true);
    auto plan =
        plan_run(config, stored, parse_device(options->device), options->processes, extensions);
    if (options->list_data) plan["data"] = train::describe_used_data(config);
    if (options->json.wanted) write_json(train::json_line(plan), options->json.file);
    return 0;
  }
  const train::Placement placement = train::find_placement(train::process_environment);
  if (launches) {
    if (placement.world > 1) {
      throw Error(ExitCode::usage,
                  fmt::format("this process was started by {}: omit --processes and --gpus",
                              placement.launcher));
    }
    survive_failed_writes();
    return launch_this_program(options->processes);
  }
  install_interrupt_handlers();
  install_save_handler();
  install_hangup_handler();
  train::accept_launcher_signals();
  keep_freed_memory();
  set_threads(thread_count(options->threads));
  if (options->check_start) {
    const auto report = train::check_start(config, extensions, parse_device(options->device));
    if (options->json.wanted) write_json(train::json_line(report), options->json.file);
    return report.at("finite") ? 0 : static_cast<int>(ExitCode::failed);
  }
  if (options->check_data) return check_data(config, options->json);
  if (options->preview > 0) return preview_data(config, options->preview, extensions.samples);
  if (!options->packing.folder.empty()) {
    return pack_data(config, options->packing, extensions.samples);
  }
  if (options->ridge > 0) {
    if (!config.kind->has_projector()) {
      throw Error(ExitCode::usage, "--ridge: the model has no projector");
    }
    set_tf32_for(config.precision);
    train::TrainConfig original = config;
    original.start = train::original_start(config);
    const c10::Device device = parse_device(options->device);
    original.precision = training_precision(config, train::StoredRun(config.output), device);
    const auto fit = train::fit_projector(original, train::source_of(original, extensions),
                                          options->ridge, device);
    print_fit(original, options->ridge, fit, options->json);
    return 0;
  }
  return train_as_rank(*options, config, placement, extensions, script);
}

int train_main(int argc, char** argv, const train::Extensions& extensions) {
  return run_program([&] { return run_train(argc, argv, extensions); }, kTrainMemoryHint);
}

}  // namespace oasis::cli
