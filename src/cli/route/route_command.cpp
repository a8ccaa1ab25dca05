#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <map>
#include <sstream>
#include <vector>

#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "catalogue/usual_paths.h"
#include "cli/common_options.h"
#include "cli/route/route_command.h"
#include "config/degradation_file.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/program.h"
#include "core/threads.h"
#include "degrade/read_options.h"
#include "model/model_folder.h"
#include "oasis/cli/route.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/nn/attention_pattern.h"
#include "routing/media/report.h"

namespace oasis::cli {
namespace {

constexpr const char* kRouteAbout =
    R"(Assigns an attention pattern to every head of a model and writes the head map.

The model runs on sample videos with global attention. Heads whose attention
changes least under a sparse pattern get that pattern; the others stay global.

  oasis-route
      Route the newest stage's model on videos/, into routing/.
  oasis-route --model models/oasis-wan-1.3b --videos HQ-VSR --out routing
  cp routing/head_map.yaml models/oasis-wan-1.3b/
)";

constexpr const char* kRouteExamples = R"(Examples:
  oasis-route --model wan-mini --videos HQ-VSR --out routing --degrade stage1
      Degrade the videos as in training stage 1.
  oasis-route --model wan-mini --videos phone/ --out routing --lq --rho 0.3
      Use low-quality videos as they are, and keep 30% of the heads global.
  oasis-route --model wan-mini --videos HQ-VSR --out routing --budget 0.25 \
      --patterns intra,window,window:5x9x9
      Choose among three patterns, within 25% of the all-global attention FLOPs.
  oasis-route --model wan-mini --define 'temporal=dy == 0 and dx == 0'
      Let a pattern of your own compete with intra and window.
  oasis-route --model wan-mini --videos clips.txt --out routing --stability 20
      Check whether 20 random subsets of the listed videos give the same map.
  oasis-route --model wan-mini --videos HQ-VSR --out maps --attention 0:3,2:1
      Plot the attention of all heads, and that of one query for two of them.

Files in --out:
  by default          head_map.yaml, head_map.png, scores.csv, summary.txt,
                      videos.txt, and statistics/ for resuming
  with --attention    attention.png, and query_attention.png if heads are named
  with several --rho  proportions.csv, head_map-RHO.yaml
  with --stability    stability.csv, stability.png
  with --map          only validation.txt

Exit status: 0 success, 1 failure, 2 usage error, 3 no usable video, 4 out of
memory, 130 interrupted, 143 terminated.)";

/// Options that need further parsing, or that only the program uses.
struct RawOptions {
  std::string crop = "640x320";
  std::string heads;  ///< The value of `--attention`, such as "0:3,2:1".
  std::string json;
  std::string validate;
  std::filesystem::path map;
  std::vector<std::string> definitions;  ///< NAME=EXPRESSION
};

void add_video_options(CLI::App& app, routing::RouteOptions& options, RawOptions& raw) {
  begin_group(app, "Model and videos");
  add_model_option(app, options.model)
      ->description(
          "Model name (see oasis-models list), model or run folder, or checkpoint (default: that "
          "of the "
          "newest training stage in runs/)");
  app.add_option("--videos", options.videos,
                 "A folder of videos or frames, a list of them, or one video (default videos)")
      ->transform(resolve_sample)
      ->option_text("PATH");
  app.add_flag_callback(
      "--frame-folders", [&options] { options.dataset.layout = data::Layout::frames; },
      "Treat each folder of images as the frames of one video, even if the images look unrelated");
  app.add_option("--count", options.count, "Number of videos, sampled at random (default 50)")
      ->check(CLI::Range(1, 1000000));
  app.add_option("--seed", options.seed,
                 "Random seed for the videos, subsets and degradations (default 0)");
  auto* lq = app.add_flag("--lq", options.clip.lq,
                          "The videos are already low-quality: do not degrade or downscale them");
  app.add_option("--degrade", options.degradation,
                 "Degradation of the videos: bicubic (x4 downscale, default), or a name or YAML "
                 "file as in training, such as stage1")
      ->option_text("NAME")
      ->excludes(lq);
  app.add_option("--crop", raw.crop,
                 "Maximum centre crop before downscaling, transposed for portrait videos and "
                 "divided by 4 with --lq; bounds memory (default 640x320, as in training)")
      ->option_text("WxH");
  app.add_option("--frames", options.clip.frames, "Frames per clip, 4n+1 (default 17)");
  app.add_flag(
      "--on-base", options.on_base,
      "The weights are not fine-tuned yet: take latents from the Wan encoder (of a "
      "bicubic x4 upscale) or, without one, from the initialised projector. Implied for an "
      "untrained model with an encoder");
  add_offline_option(app);
}

void add_assignment_options(CLI::App& app, routing::RouteOptions& options, RawOptions& raw) {
  begin_group(app, "Assignment");
  app.add_option("--patterns", options.patterns,
                 "Attention patterns to score besides global: intra, window (the model's size), "
                 "window:FRAMESxROWSxCOLS in tokens, or a name that --define or the model defines "
                 "(default intra,window and those of --define)")
      ->delimiter(',')
      ->option_text("NAME,...");
  add_define_option(app, raw.definitions);
  auto* rho = app.add_option("--rho", options.rho,
                             "Fraction of heads that stay global (default 0.4). Further values, as "
                             "in 0.4,0.2,0.6, write additional maps")
                  ->delimiter(',')
                  ->check(CLI::Range(0.0, 1.0))
                  ->option_text("F,...");
  app.add_option_function<double>(
         "--budget", [&options](double budget) { options.budget = budget; },
         "Instead of --rho: minimise the total divergence within this fraction of the all-global "
         "attention FLOPs")
      ->check(CLI::Range(0.0, 1.0))
      ->option_text("F")
      ->excludes(rho);
  std::map<std::string, routing::Score> scores = {{"output", routing::Score::output}};
  for (const auto score : routing::kScores) scores.emplace(to_string(score), score);
  app.add_option("--score", options.score,
                 "Divergence from global attention: forward_floor (KL, default), reverse (reverse "
                 "KL), leaked_mass (attention mass outside the pattern) or output (the change of "
                 "the head's output)")
      ->transform(CLI::CheckedTransformer(scores, CLI::ignore_case))
      ->option_text("NAME");
  app.add_option("--eps", options.eps,
                 "Probability that forward_floor gives to masked keys (default 1e-8)");
}

void add_result_options(CLI::App& app, routing::RouteOptions& options, RawOptions& raw) {
  begin_group(app, "Output");
  app.add_option("--out,--output", options.out, "Output folder (default routing)")
      ->option_text("FOLDER");
  app.add_option("--validate", raw.validate,
                 "Measure how much each map changes the DiT's output, beside random heads, on up "
                 "to 8 of these videos (default: those of --videos that were not scored)")
      ->expected(0, 1)
      ->option_text("[VIDEOS]");
  app.add_option("--stability", options.stability,
                 "Compare the maps of this many random subsets, each of 50 videos or half of all")
      ->check(CLI::Range(2, 1000));
  app.add_option("--attention", raw.heads,
                 "Plot every head's mean attention map; for the heads named (layer:head, from 0) "
                 "also one query's attention over the first video")
      ->expected(0, 1)
      ->option_text("[L:H,...]");
  app.add_option("--map", raw.map, "With --validate: measure this head map, without scoring heads")
      ->option_text("FILE")
      ->needs("--validate")
      ->excludes("--count", "--patterns", "--define", "--rho", "--budget", "--score", "--eps",
                 "--stability", "--attention");
}

void add_options(CLI::App& app, routing::RouteOptions& options, RawOptions& raw) {
  add_video_options(app, options, raw);
  add_assignment_options(app, options, raw);
  add_result_options(app, options, raw);
  begin_group(app, "Program");
  app.add_option("--device", options.device,
                 "cpu, cuda (all GPUs) or cuda:N (default: all GPUs, else the CPU)");
  app.add_option(
      "--precision", options.precision,
      "Compute precision: fp32, bf16 or fp16 (default: bf16 where it is native, else fp32)");
  add_threads_option(app, options.threads);
  add_verbosity_options(app);
  add_json_option(app, raw.json, "Report");
  app.set_version_flag("--version", "oasis-route " + version());
  app.footer(kRouteExamples);
}

std::vector<routing::HeadPlace> read_heads(const std::string& text) {
  std::vector<routing::HeadPlace> heads;
  std::istringstream words(text);
  for (std::string word; std::getline(words, word, ',');) {
    routing::HeadPlace position;
    int length = 0;
    if (std::sscanf(word.c_str(), "%5ld:%5ld%n", &position.layer, &position.head, &length) != 2 ||
        static_cast<std::size_t>(length) != word.size() || position.layer < 0 ||
        position.head < 0) {
      throw Error(ExitCode::usage,
                  fmt::format("--attention: \"{}\" is not layer:head, for example 0:3", word));
    }
    heads.push_back(position);
  }
  return heads;
}

void interpret(const RawOptions& raw, routing::RouteOptions& options) {
  options.heads = read_heads(raw.heads);
  auto& clip = options.clip;
  options.degradation = config::find_degradation(options.degradation);
  const std::string& name = options.degradation;
  clip.seed = options.seed;
  clip.stage = name == "stage2" ? 2 : 1;
  if (name != "bicubic") {
    clip.pipeline = std::make_shared<degrade::Pipeline>(degrade::named_options(name));
  }
  int length = 0;
  const bool read = std::sscanf(raw.crop.c_str(), "%5ldx%5ld%n", &clip.crop_width,
                                &clip.crop_height, &length) == 2;
  if (!read || static_cast<std::size_t>(length) != raw.crop.size() || clip.crop_width < 64 ||
      clip.crop_height < 64) {
    throw Error(
        ExitCode::usage,
        fmt::format("--crop: \"{}\" is not WxH of at least 64x64, for example 640x320", raw.crop));
  }
  if (clip.frames < 1 || clip.frames % 4 != 1) {
    throw Error(ExitCode::usage,
                fmt::format("--frames: {} is not of the form 4n+1, for example 17", clip.frames));
  }
}

/// Replaces each name in `patterns` by its `--define` definition. Without `--patterns`, new
/// definitions are appended to the default patterns.
void add_definitions(const std::vector<std::string>& definitions, bool patterns_given,
                     std::vector<std::string>& patterns) {
  for (const std::string& definition : definitions) {
    nn::find_pattern(definition);
    const std::string name = nn::pattern_name(definition);
    if (const auto listed = std::ranges::find(patterns, name); listed != patterns.end()) {
      *listed = definition;
    } else if (!patterns_given) {
      patterns.push_back(definition);
    } else {
      throw Error(ExitCode::usage,
                  fmt::format("--define: '{}' is not among --patterns, or is defined twice", name));
    }
  }
}

/// Sets the paths that were not given to those of the training recipe in the manual.
void take_defaults(routing::RouteOptions& options) {
  std::vector<std::string> taken;
  const auto take = [&taken](const char* option, std::filesystem::path& path,
                             const std::filesystem::path& usual) {
    if (!path.empty()) return;
    path = usual;
    taken.push_back(fmt::format("{} {}", option, usual.string()));
  };
  take("--model", options.model, catalogue::newest_stage_model());
  if (options.model.empty()) {
    throw Error(ExitCode::usage,
                fmt::format("there is no finished stage in runs/: pass --model{}, or train one "
                            "with oasis-train --config "
                            "stage1.yaml, or without downloads with mini-stage1.yaml",
                            catalogue::suggest_models("")));
  }
  catalogue::warn_of_outdated_model(options.model);
  if (options.videos.empty() && !std::filesystem::exists(catalogue::usual_videos())) {
    throw Error(ExitCode::usage, "there is no folder videos here: pass --videos");
  }
  take("--videos", options.videos, catalogue::usual_videos());
  take("--out", options.out, "routing");
  if (!taken.empty()) log::info("defaults: {}", fmt::join(taken, " "));
}

/// Throws if `out` is a trained model or a training run, whose weights depend on its head map.
void refuse_trained_folder(const std::filesystem::path& out) {
  const bool is_trained =
      std::filesystem::exists(out / "model.yaml")
          ? model::ModelFolder(out).card.trained
          : std::filesystem::exists(out / "head_map.yaml") && catalogue::is_run_or_checkpoint(out);
  if (!is_trained) return;
  throw Error(ExitCode::usage,
              fmt::format("--out: {} was trained with its own head map, which routing would "
                          "replace; choose another folder",
                          out.string()));
}

}  // namespace

int run_route(int argc, char** argv, const routing::AssignmentPolicy& policy) {
  routing::RouteOptions options;
  options.policy = policy;
  RawOptions raw;
  CLI::App app(kRouteAbout, "oasis-route");
  add_options(app, options, raw);
  if (!parse_command_line(app, "oasis-route", argc, argv)) return 0;
  if (policy && app.count("--rho") + app.count("--budget") > 0) {
    throw Error(ExitCode::usage,
                "this program has its own assignment policy: omit --rho and --budget");
  }
  options.attention_maps = app.count("--attention") > 0;
  if (app.count("--validate") > 0) options.validate = catalogue::sample_path(raw.validate);
  const bool has_map = app.count("--map") > 0;
  if (has_map && !raw.validate.empty()) options.videos = catalogue::sample_path(raw.validate);
  interpret(raw, options);
  add_definitions(raw.definitions, app.count("--patterns") > 0, options.patterns);
  take_defaults(options);
  refuse_trained_folder(options.out);
  install_interrupt_handlers();
  keep_freed_memory();
  set_threads(thread_count(options.threads));
  const routing::RouteReport report = has_map ? measure_map(raw.map, options) : route(options);
  log_report(report, options.out);
  if (app.count("--json") > 0) write_json_report(report, options, raw.json);
  return 0;
}

int route_main(int argc, char** argv, const routing::AssignmentPolicy& policy) {
  return run_program([&] { return run_route(argc, argv, policy); }, kRouteMemoryHint);
}

}  // namespace oasis::cli
