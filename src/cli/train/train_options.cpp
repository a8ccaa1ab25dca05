#include "cli/train/train_options.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "core/files/home_path.h"
#include "oasis/core/error.h"
#include "oasis/core/version.h"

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

}  // namespace

std::optional<TrainOptions> parse_train_options(int argc, char** argv) {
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

}  // namespace oasis::cli
