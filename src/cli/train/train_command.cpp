#include "cli/train/train_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "catalogue/usual_paths.h"
#include "cli/common_options.h"
#include "cli/train/check_report.h"
#include "cli/train/data_commands.h"
#include "cli/train/run_plan.h"
#include "cli/train/train_options.h"
#include "cli/train/train_ranks.h"
#include "convert/download_weights.h"
#include "convert/wan.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/program.h"
#include "core/threads.h"
#include "eval/iqa/iqa_metrics.h"
#include "oasis/cli/train.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"
#include "train/config/sections.h"
#include "train/distributed/launch_ranks.h"
#include "train/distributed/rank_device.h"
#include "train/distributed/rank_group.h"
#include "train/evaluation/run_evaluation.h"
#include "train/extensions.h"
#include "train/kinds/run_kind.h"
#include "train/precision.h"
#include "train/preparation/start_check.h"
#include "train/preparation/start_folder.h"
#include "train/run/failure_of.h"
#include "train/run/missing_files.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/samples/training_samples.h"
#include "train/samples/used_data.h"
#include "train/start_model.h"
#include "train/start_run.h"

namespace oasis::cli {
namespace {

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
  const auto options = parse_train_options(argc, argv);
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
  return train_as_rank(*options, config, placement, extensions, script.text);
}

int train_main(int argc, char** argv, const train::Extensions& extensions) {
  return run_program([&] { return run_train(argc, argv, extensions); }, kTrainMemoryHint);
}

}  // namespace oasis::cli
