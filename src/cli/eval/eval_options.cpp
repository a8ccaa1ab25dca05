#include "cli/eval/eval_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>
#include <optional>

#include "cli/common_options.h"
#include "config/words.h"
#include "core/files/report_path.h"
#include "core/precision.h"
#include "eval/compare/figure.h"
#include "eval/compare/metric_selection.h"
#include "eval/compare/stored_protocol.h"
#include "eval/compare/table_file.h"
#include "eval/metric.h"
#include "eval/weights.h"
#include "jobs/plan/default_precision.h"
#include "jobs/size_request.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/eval/results_file.h"

namespace oasis::cli {
namespace {

constexpr const char* kEvalAbout =
    R"(Evaluates upscaled videos with the metrics of video super-resolution papers.

  oasis-eval out.mp4 original.mp4
      Score a video against its ground truth.
  oasis-eval --model oasis-mini --dataset UDM10 MVSR4x --output results/
      Upscale test sets, score them, and compare with the published results.
  oasis-eval --output upscaled/ --reference originals/ --html report.html
      Score every clip and write an HTML report.
  oasis-eval --output upscaled/ --metrics dover
      Compute a no-reference metric.
  oasis-eval --compare a.json b.json c.json
      Compare b and c with a, clip by clip. Training runs work too.
)";

constexpr const char* kEvalExamples = R"(More examples:
  oasis-eval --output up.mp4 --reference gt.mp4 --metrics psnr_rgb,ssim_y \
      --protocol dove
      Compute two metrics for one video, as DOVE's scripts do.
  oasis-eval --output upscaled/ --reference originals/ --input small/ \
      --protocol dove --published UDM10 --json r.json --html r.html
      Report the default metrics next to the published results.
  oasis-eval --compare base=a.json ours=b.json ours=c.json --table table.tex
      Average two seeds of a method, and write a LaTeX table.

Clips are videos or image sequences. Clips are paired by name and frames by
number; images of different sizes are scored separately. An interrupted run
resumes with the unfinished clips (finished ones are cached in the folder
FILE.clips next to the results).

Exit status: 0 success, 1 failure or missing weights for one of --metrics,
2 usage error, 3 nothing could be scored, 4 out of memory, 6 some clips or
weight files were invalid and the rest was scored, 130 interrupted,
143 terminated.)";

/// Arguments that are interpreted once the mode is known.
struct EvalArguments {
  std::string metrics, frames, device, precision, protocol, decoder_conv, color_fix = "none";
  std::vector<std::string> changes;  ///< KEY=VALUE overrides of the protocol
  bool weights_help = false, unchecked = false;
};

/// Adds `--model`, `--dataset`, and the options that apply only with them.
void add_model_options(CLI::App& app, eval::ModelEvaluation& sets, std::string& color_fix,
                       std::string& decoder_conv) {
  begin_group(app, "Upscale and score test sets");
  infer::SceneSettings& scene = sets.model.scene;
  auto* model = app.add_option(
      "--model", sets.model.name,
      "Model to evaluate: a name (see oasis-models list), a model or run folder, a checkpoint "
      "or bicubic");
  app.add_option("--dataset", sets.datasets,
                 "Test sets as DOVE distributes them (GT, GT-Video, LQ, LQ-Video) or as oasis-data "
                 "pack --whole writes them")
      ->option_text("DIR...")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->needs(model);
  model->needs("--dataset");
  app.add_flag_callback(
         "--no-check-content", [&sets] { sets.check_content = false; },
         "Score a clip even if its input and its ground truth seem to show different things")
      ->needs(model);
  app.add_option("--color-fix", color_fix,
                 "Colour correction against the input (default none, which scores the network's "
                 "own output; auto is the default of oasis-infer)")
      ->check(CLI::IsMember({"none", "auto", "adain", "wavelet"}))
      ->needs(model);
  app.add_option_function<std::string>(
         "--tile",
         [&sets](const std::string& text) {
           sets.model.tile = text == "0" ? infer::Size{} : jobs::parse_size("--tile", text);
         },
         "Tile size as in oasis-infer (default: chosen from the model and the available memory)")
      ->option_text("WxH")
      ->needs(model);
  app.add_option_function<int>(
         "--chunk",
         [&scene](const int& frames) {
           if (frames < 1 || frames % 4 != 1) {
             throw Error(ExitCode::usage,
                         fmt::format("--chunk: {} is not of the form 4n+1, such as 33", frames));
           }
           scene.chunk = frames;
           scene.overlap = std::min(scene.overlap, scene.chunk / 2);
         },
         "Frames the model processes at a time, of the form 4n+1 (default: as in oasis-infer)")
      ->option_text("N")
      ->needs(model);
  add_decoder_conv_option(app, decoder_conv)->needs(model);
  add_edited_adapter_option(app, sets.model.loading.allow_edited_adapter)->needs(model);
  add_offline_option(app);
}

void add_clip_options(CLI::App& app, EvalOptions& options, EvalArguments& given) {
  begin_group(app, "Clips");
  app.add_option(
         "--output,--out", options.output,
         "Clips to score: a video, a folder of clips, or a text file with one path per line. With "
         "--model: the folder for the upscaled clips and their scores")
      ->option_text("PATH");
  app.add_option("--reference", options.reference,
                 "Ground-truth (HQ) clips, for full-reference metrics")
      ->option_text("PATH");
  app.add_option("OUTPUT", options.output, "The same as --output")->excludes("--output");
  app.add_option("REFERENCE", options.reference, "The same as --reference")
      ->excludes("--reference");
  app.add_option("--input", options.input,
                 "Low-quality (LQ) input clips, for the bicubic images in --html and --figure")
      ->option_text("PATH");
  app.add_option(
         "--compare", options.compare,
         "Compare methods with the first one; each is a training run, the --output folder of "
         "--dataset, a results file (.json), or clips to score. Paths with the same NAME are "
         "seeds of one method")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->option_text("[NAME=]PATH...");
  app.add_option("--frames", given.frames,
                 "Score only frames A (inclusive) to B (exclusive), counted from 0")
      ->option_text("A:B");
  add_model_options(app, options.sets, given.color_fix, given.decoder_conv);
  app.get_option("--model")->excludes("--reference", "REFERENCE", "--input", "--compare");
  for (const char* clips : {"--reference", "REFERENCE", "--input", "--dataset"}) {
    app.get_option(clips)->transform(resolve_sample);
  }
}

void add_metric_options(CLI::App& app, EvalOptions& options, EvalArguments& given) {
  std::vector<std::string>& changes = given.changes;
  const auto add_change = [&](const char* option, const char* key, const char* what) {
    return app.add_option_function<std::string>(
        option,
        [&changes, key](const std::string& value) {
          changes.push_back(fmt::format("{}={}", key, value));
        },
        what);
  };
  begin_group(app, "Metrics");
  app.add_option("--metrics", given.metrics,
                 "Comma-separated list of metrics, or all (default: PSNR, SSIM, LPIPS, CLIP-IQA, "
                 "DOVER, E_warp, luma pulse and colour drift). iqa:NAME, such as iqa:musiq, runs a "
                 "metric of your own pyiqa package, whose licence is non-commercial. With "
                 "--compare, it also selects among stored scores")
      ->option_text("LIST");
  app.add_option("--protocol", given.protocol,
                 "Evaluation protocol: plain, dove, or a YAML file (default: dove with "
                 "--dataset, otherwise plain)");
  app.add_option_function<std::string>(
         "--align",
         [&changes](const std::string& how) {
           const bool centred = how == "centre" || how == "center";
           changes.push_back("frames.align=" + (centred ? "crop" : how));
           if (centred) changes.emplace_back("frames.centred=true");
         },
         "How to handle an output and a reference that differ in size or length: refuse, crop, "
         "centre (crop at the centre, as SeedVR2 and FlashVSR do) or resize")
      ->transform(CLI::IsMember({"refuse", "crop", "centre", "center", "resize"}, CLI::ignore_case))
      ->option_text("HOW");
  add_change("--border", "frames.border",
             "Pixels to crop from each side for full-reference metrics")
      ->check(CLI::NonNegativeNumber)
      ->option_text("N");
  add_change("--flow", "ewarp.flow",
             "Optical flow for E_warp: raft, or dis, which needs no weights")
      ->check(CLI::IsMember({"raft", "dis"}, CLI::ignore_case));
  add_change("--ewarp-mode", "ewarp.mode", "Definition of the warping error E_warp")
      ->check(CLI::IsMember({"evalcrafter", "evalcrafter_255", "lai", "clean"}, CLI::ignore_case));
  add_change("--dover-repeats", "dover.repeats", "Number of random DOVER samplings to average")
      ->check(CLI::Range(1, 1000))
      ->option_text("N");
  app.add_option_function<std::vector<double>>(
         "--pulse-periods",
         [&](const std::vector<double>& periods) {
           changes.push_back(fmt::format("luma_pulse.periods=[{}]", fmt::join(periods, ",")));
         },
         "Periods at which to measure the luma pulse, in frames, such as 4,25")
      ->delimiter(',')
      ->check(CLI::Range(2.0, 1e6));
  app.add_option("--weights", options.evaluation.weights,
                 "Folder with the metrics' weight files (default: those installed by oasis-models)")
      ->option_text("FOLDER");
  app.add_flag("--weights-help", given.weights_help,
               "List the weight files that each metric needs, and exit");
  app.add_flag("--download-weights", options.download,
               "Download the weights that --metrics and --protocol need, then score any clips");
  app.add_flag("--unchecked-weights", given.unchecked,
               "Accept weight files whose hash differs from the published one");
}

void add_result_options(CLI::App& app, EvalOptions& options) {
  begin_group(app, "Results");
  add_json_option(app, options.json_file, "Results");
  app.add_option("--published", options.published,
                 "Also show the published results for this test set, such as UDM10 (default with "
                 "--dataset, and with --compare if SET is omitted: the name of each set's folder)")
      ->expected(0, 1)
      ->option_text("[SET]");
  app.add_option("--name", options.evaluation.method,
                 "Name of the method (default: --model, or the base name of --output)");
  app.add_option("--csv", options.csv,
                 "Write the per-clip scores as CSV; with --dataset, the summary")
      ->option_text("FILE");
  app.add_option("--html", options.html, "Write a self-contained HTML report with plots and images")
      ->option_text("FILE");
  app.add_flag("--fresh", options.fresh,
               "Upscale and score every clip again, ignoring cached results");
}

void add_paper_options(CLI::App& app, EvalOptions& options) {
  begin_group(app, "Table and figure of --compare");
  app.add_option("--table", options.table,
                 "Write the means of all sets as Markdown (.md), LaTeX (.tex) or CSV (.csv)")
      ->option_text("FILE")
      ->needs("--compare");
  app.add_flag("--cost", options.study.with_cost,
               "Also compare the parameters, the multiply-accumulates for 33 frames of 1280x720, "
               "and the seconds per frame")
      ->needs("--compare");
  auto* figure = app.add_option("--figure", options.figure,
                                "Write the methods' crops and temporal profiles as one PNG, or as "
                                "separate files with a LaTeX layout, figure.tex, into a folder")
                     ->option_text("PATH")
                     ->needs("--compare");
  eval::FigureRequest& shown = options.shown;
  app.add_option("--clip", shown.clip, "Clip of the figure (default: the first)")
      ->option_text("[SET/]NAME")
      ->needs(figure);
  app.add_option_function<std::int64_t>(
         "--frame", [&shown](const std::int64_t& frame) { shown.frame = frame; },
         "Frame of the figure, counted from 0 (default: the middle one)")
      ->option_text("N")
      ->needs(figure);
  app.add_option_function<std::string>(
         "--box", [&shown](const std::string& text) { shown.box = eval::parse_box(text); },
         "Crop of the figure, in pixels of the ground truth (default: 96x96 at the centre)")
      ->option_text("X,Y,W,H")
      ->needs(figure);
}

/// Finds the sources of `--compare`, and checks the paths that it will write.
void resolve_comparison(const CLI::App& app, EvalOptions& options) {
  std::vector<std::filesystem::path> used;
  for (const std::string& argument : options.compare) {
    const eval::Source& source = options.sources.emplace_back(eval::find_source(argument));
    used.push_back(source.path);
    used.insert(used.end(), source.files.begin(), source.files.end());
  }
  // `parse_command_line` knows neither --table nor the files behind a label or in a folder.
  for (const char* report : {"--json", "--csv", "--html", "--table"}) {
    if (app.count(report) == 0) continue;
    const std::string path = app.get_option(report)->results().back();
    check_report_path(report, path, used);
    used.emplace_back(path);
  }
  if (app.count("--table") > 0) eval::check_table_path(options.table);
  if (app.count("--figure") > 0) eval::check_figure_path(options.figure);
  if (app.count("--published") > 0) options.study.published = options.published;
  options.shown.reference = options.reference;
  options.shown.input = options.input;
}

/// If `--compare` has both clips and stored scores, returns the first results file of the latter.
std::optional<eval::EvaluationResult> scores_beside_clips(const EvalOptions& options) {
  const auto stored = std::ranges::find(options.sources, false, &eval::Source::is_clips);
  if (stored == options.sources.end() ||
      std::ranges::none_of(options.sources, &eval::Source::is_clips)) {
    return std::nullopt;
  }
  eval::EvaluationResult first = eval::read_results(stored->files.front());
  // A set without ground truth has only some of the metrics.
  for (std::size_t i = 1; i < stored->files.size(); ++i) {
    std::ranges::copy(eval::read_results(stored->files[i]).metrics,
                      std::back_inserter(first.metrics));
  }
  return first;
}

/// Throws `oasis::Error` (usage) if the options fit no mode.
EvalMode select_mode(const EvalOptions& options) {
  if (!options.sets.datasets.empty()) {
    if (!options.output.empty()) return EvalMode::test_sets;
    throw Error(ExitCode::usage, "--dataset needs --output, a folder for the clips and scores");
  }
  if (options.output.empty() == options.compare.empty()) {
    const bool scores = !options.compare.empty() || !options.reference.empty() ||
                        !options.json_file.empty() || !options.csv.empty() || !options.html.empty();
    if (options.download && !scores) return EvalMode::download;
    throw Error(ExitCode::usage,
                "pass either --output or --compare, or run oasis-eval OUTPUT REFERENCE; see "
                "oasis-eval --help");
  }
  return options.compare.empty() ? EvalMode::clips : EvalMode::comparison;
}

/// Completes the options of a mode that scores clips.
void resolve_scoring(const CLI::App& app, const EvalArguments& given, bool upscales,
                     EvalOptions& options) {
  eval::EvaluationOptions& evaluation = options.evaluation;
  if (!upscales && !given.precision.empty() && given.precision != "fp32") {
    throw Error(
        ExitCode::usage,
        fmt::format("--precision {} needs --model: the metrics always use fp32", given.precision));
  }
  options.sets.model.scene.color_fix = given.color_fix == "auto" ? "" : given.color_fix;
  options.sets.model.keep_chunk = app.count("--chunk") > 0;
  options.sets.output = options.output;
  options.sets.published = options.published;
  options.sets.resume = !options.fresh;
  options.default_metrics = given.metrics.empty();
  evaluation.requires_weights = app.count("--metrics") > 0;
  evaluation.is_default_protocol = app.count("--protocol") == 0;
  if (upscales) evaluation.checked = eval::CheckedClips::inputs;
  for (const char* name : {"--reference", "--input", "--frames", "--protocol", "--align",
                           "--border", "--flow", "--ewarp-mode", "--dover-repeats",
                           "--pulse-periods", "--weights", "--unchecked-weights", "--fresh"}) {
    if (app.count(name) > 0) options.scoring_options.emplace_back(name);
  }
  std::erase_if(options.scoring_options, [&](const std::string& name) {
    return name == "--align" ||
           (!options.figure.empty() && (name == "--reference" || name == "--input"));
  });
  options.study.allows_other_frames =
      app.count("--align") > 0 && evaluation.protocol.align != eval::Align::refuse;
  if (app.count("--metrics") > 0 && config::small_letters(given.metrics) != "all") {
    options.study.metrics = evaluation.metrics;
  }
  options.json = app.count("--json") > 0;
  evaluation.pictures = !options.html.empty();
  evaluation.device = parse_device(given.device);
  set_tf32_for(given.precision);
  options.sets.model.loading = {
      .device = evaluation.device,
      .precision = upscales && given.precision.empty()
                       ? jobs::default_precision(options.sets.model.name, {}, evaluation.device)
                       : precision_from(given.precision, evaluation.device),
      .direct_convolution = given.decoder_conv == "direct",
      .allow_edited_adapter = options.sets.model.loading.allow_edited_adapter};
  if (given.metrics.empty() && !options.output.empty()) {
    log::info("protocol {}; default metrics: {}", given.protocol,
              fmt::join(evaluation.metrics, ", "));
  }
  if (!given.frames.empty()) evaluation.frames = media::parse_frame_range(given.frames);
  evaluation.checked_weights = !given.unchecked;
}

}  // namespace

EvalMode parse_eval_options(int argc, char** argv, EvalOptions& options) {
  eval::EvaluationOptions& evaluation = options.evaluation;
  EvalArguments given;
  CLI::App app(kEvalAbout, "oasis-eval");
  add_clip_options(app, options, given);
  add_metric_options(app, options, given);
  add_result_options(app, options);
  add_paper_options(app, options);
  begin_group(app, "General");
  add_device_option(app, given.device);
  app.add_option(
         "--precision", given.precision,
         "Compute precision of --model (default: as in oasis-infer); the metrics always use fp32")
      ->transform(CLI::IsMember({"fp32", "bf16", "fp16"}, CLI::ignore_case));
  add_threads_option(app, evaluation.threads);
  add_verbosity_options(app);
  app.set_version_flag("--version", "oasis-eval " + version());
  app.footer(kEvalExamples);
  if (!parse_command_line(app, "oasis-eval", argc, argv)) return EvalMode::nothing;
  if (given.weights_help) {
    fmt::print("{}", eval::weights_help());
    return EvalMode::nothing;
  }
  const EvalMode mode = select_mode(options);
  const bool upscales = mode == EvalMode::test_sets;
  if (mode == EvalMode::comparison) resolve_comparison(app, options);
  if (mode == EvalMode::clips && app.count("--published") > 0 && options.published.empty()) {
    throw Error(ExitCode::usage, "--published: name the test set, such as UDM10");
  }
  const auto stored = given.protocol.empty() ? scores_beside_clips(options) : std::nullopt;
  if (given.protocol.empty()) given.protocol = upscales ? "dove" : "plain";
  evaluation.protocol = stored ? eval::stored_protocol(*stored, given.changes)
                               : eval::load_protocol(given.protocol, given.changes);
  if (stored) {
    evaluation.frames = stored->frames;
    if (given.metrics.empty())
      given.metrics = fmt::format("{}", fmt::join(eval::stored_metrics(*stored), ","));
    log::info("clips are scored with the protocol of the stored scores, {}", stored->protocol);
  }
  // Selecting among stored scores does not need the code of their metrics.
  const bool only_selects =
      !given.metrics.empty() && std::ranges::none_of(options.sources, &eval::Source::is_clips);
  evaluation.metrics = eval::select_metrics(
      given.metrics, "--metrics",
      only_selects ? eval::stored_custom_metrics(options.sources) : std::vector<std::string>());
  evaluation.download_iqa_weights = options.download && app.count("--offline") == 0;
  if (mode != EvalMode::download) resolve_scoring(app, given, upscales, options);
  return mode;
}

}  // namespace oasis::cli
