// Prepares training data: `oasis-data check|preview|pack --config stage1.yaml`.
#include "cli/common_options.h"
#include "cli/train/check_report.h"
#include "cli/train/data_commands.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/program.h"
#include "core/threads.h"
#include "oasis/core/device.h"
#include "oasis/core/version.h"

namespace oasis::cli {
namespace {

constexpr const char* kExamples = R"(Examples:
  oasis-data check --config stage1.yaml --set data.train=videos
      List the unusable files, with reasons.
  oasis-data preview --config stage2.yaml --set data.train=videos --samples 8
      Write a contact sheet of 8 samples: first, middle and last LQ frame, HQ,
      and the degradations.
  oasis-data pack packed --config stage1.yaml --set data.train=videos
      Write packed training samples; train on them with data.train=packed.
  oasis-data pack set --config stage2.yaml --set data.train=videos --whole
      Write a lossless evaluation set: set/hq/NAME.mkv, set/lq/seed0/NAME.mkv.

Exit status: 0 success, 1 failure, 2 usage or configuration error, 3 unreadable
input, 6 some files are unusable, 130 interrupted, 143 terminated.)";

int run(int argc, char** argv) {
  std::filesystem::path config;
  std::vector<std::string> overrides;
  PackOptions packing;
  int samples = 8, threads = 0;
  std::string json;
  CLI::App app("Checks, previews and packs the training data of an oasis-train configuration.",
               "oasis-data");
  app.set_version_flag("--version", "oasis-data " + version());
  app.footer(kExamples);
  app.require_subcommand(1);
  auto* check = app.add_subcommand("check", "List the unusable files in the training set");
  add_json_option(*check, json, "Result");
  auto* preview = app.add_subcommand(
      "preview", "Write a contact sheet, preview.png, to the configuration's output folder");
  preview->add_option("--samples", samples, "Number of samples to show (default 8)")
      ->check(CLI::Range(1, 64));
  auto* pack = app.add_subcommand("pack", "Write degraded samples or clips");
  pack->add_option("FOLDER,--out,--output", packing.folder, "Output folder")->required();
  add_pack_options(*pack, packing);
  for (auto* command : {check, preview, pack}) {
    command
        ->add_option("--config", config,
                     "Training configuration: a YAML file, or a bundled one such as stage1.yaml")
        ->option_text("FILE")
        ->required();
    command
        ->add_option("--set", overrides,
                     "Override a configuration key, such as data.train=/videos; repeatable")
        ->option_text("KEY=VALUE")
        ->allow_extra_args(false);
    add_threads_option(*command, threads);
    add_verbosity_options(*command);
  }
  add_output_key_option(*preview, overrides);
  if (!parse_command_line(app, "oasis-data", argc, argv)) return 0;
  set_threads(thread_count(threads));
  install_interrupt_handlers();
  keep_freed_memory();
  const auto settings = train::load_train_config(config, overrides, train::ConfigUse::data);
  check_report(json_output(*check, json), settings);
  if (*check) return check_data(settings, json_output(*check, json));
  return *preview ? preview_data(settings, samples) : pack_data(settings, packing);
}

}  // namespace
}  // namespace oasis::cli

int main(int argc, char** argv) {
  return oasis::run_program([&] { return oasis::cli::run(argc, argv); },
                            "choose a smaller data.width, data.height or data.frames");
}
