// The oasis-eval command, which scores clips or compares methods. It parses the options, runs the
// evaluator, writes the results and maps errors to exit codes.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "cli/common_options.h"
#include "convert/download_weights.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/program.h"
#include "core/threads.h"
#include "eval/bars.h"
#include "eval/comparison.h"
#include "eval/metric.h"
#include "eval/published.h"
#include "eval/sets/model_evaluation.h"
#include "eval/weights.h"
#include "jobs/plan/default_precision.h"
#include "jobs/size_request.h"
#include "oasis/cli/eval.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/eval/evaluator.h"
#include "oasis/eval/results_file.h"

namespace oasis::cli {
namespace {

namespace fs = std::filesystem;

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
      Compare b and c with a, clip by clip.
)";

constexpr const char* kEvalExamples = R"(More examples:
  oasis-eval --output up.mp4 --reference gt.mp4 --metrics psnr_rgb,ssim_y \
      --protocol dove
      Compute two metrics for one video, as DOVE's scripts do.
  oasis-eval --output upscaled/ --reference originals/ --input small/ \
      --protocol dove --published UDM10 --json r.json --html r.html
      Report the default metrics next to the published results.

Clips are videos or image sequences. Clips are paired by name and frames by
number; images of different sizes are scored separately. An interrupted run
resumes with the unfinished clips (finished ones are cached in the folder
FILE.clips next to the results).

Exit status: 0 success, 1 failure, 2 usage error, 3 nothing could be scored,
4 out of memory, 6 some clips or weight files were invalid and the rest was
scored, 130 interrupted, 143 terminated.)";

/// What a command line asks for. After `--help`, there is `nothing` left to do.
enum class Mode { nothing, download, clips, comparison, bars, test_sets };

struct Options {
  eval::EvaluationOptions evaluation;
  eval::ModelEvaluation sets;  ///< Used only if `--dataset` is given.
  fs::path output, reference, input;
  /// Result files or clips to compare. The first one is the baseline.
  std::vector<std::string> compare;
  std::string published;  ///< The test set whose published results are shown.
  bool json = false;
  std::string json_file;  ///< empty: standard output
  fs::path csv, html;
  /// The file of thresholds (`--bars`) that the result folders in `compare` are checked against,
  /// and the file for the report of that check.
  fs::path bars, markdown;
  bool fresh = false;  ///< Ignore the cached results of earlier runs.
  bool download = false, default_metrics = false;

  bool prints_tables() const { return !json || !json_file.empty(); }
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
  add_offline_option(app);
}

/// Throws `oasis::Error` (usage) if the options fit no mode.
Mode select_mode(const Options& options) {
  if (!options.sets.datasets.empty()) {
    if (!options.output.empty()) return Mode::test_sets;
    throw Error(ExitCode::usage, "--dataset needs --output, a folder for the clips and scores");
  }
  if (options.output.empty() == options.compare.empty()) {
    const bool scores = !options.compare.empty() || !options.reference.empty() ||
                        !options.json_file.empty() || !options.csv.empty() || !options.html.empty();
    if (options.download && !scores) return Mode::download;
    throw Error(ExitCode::usage,
                "pass either --output or --compare, or run oasis-eval OUTPUT REFERENCE; see "
                "oasis-eval --help");
  }
  if (!options.bars.empty()) return Mode::bars;
  return options.compare.empty() ? Mode::clips : Mode::comparison;
}

/// Parses the command line. Throws `oasis::Error` (usage).
Mode parse(int argc, char** argv, Options& options) {
  eval::EvaluationOptions& evaluation = options.evaluation;
  std::string metrics, frames, device, precision, protocol, decoder_conv, color_fix = "none";
  std::vector<std::string> changes;  // KEY=VALUE overrides of the protocol
  bool weights_help = false, unchecked = false;
  CLI::App app(kEvalAbout, "oasis-eval");
  const auto add_change = [&](const char* option, const char* key, const char* what) {
    return app.add_option_function<std::string>(
        option,
        [&changes, key](const std::string& value) {
          changes.push_back(fmt::format("{}={}", key, value));
        },
        what);
  };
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
                 "Low-quality (LQ) input clips, for the bicubic images in the HTML report")
      ->option_text("PATH");
  app.add_option(
         "--compare", options.compare,
         "Compare methods with the first one; each is a results file (.json) or clips to score")
      ->expected(2, 100)
      ->option_text("PATH PATH...");
  // These options serve the development of oasis-tiny. They work, but are hidden from the help.
  auto* bars = app.add_option("--bars", options.bars,
                              "Check the results against the thresholds in this file")
                   ->group("");
  app.add_option("--markdown", options.markdown, "Write the --bars report to this file")
      ->group("")
      ->needs(bars);
  app.add_option("--frames", frames,
                 "Score only frames A (inclusive) to B (exclusive), counted from 0")
      ->option_text("A:B");
  add_model_options(app, options.sets, color_fix, decoder_conv);
  app.get_option("--model")->excludes("--reference", "REFERENCE", "--input", "--compare", "--bars");
  for (const char* clips : {"--reference", "REFERENCE", "--input", "--dataset"}) {
    app.get_option(clips)->transform(resolve_sample);
  }
  begin_group(app, "Metrics");
  app.add_option("--metrics", metrics,
                 "Comma-separated list of metrics, or all (default: PSNR, SSIM, LPIPS, CLIP-IQA, "
                 "DOVER, E_warp, luma pulse and colour drift)")
      ->option_text("LIST");
  app.add_option("--protocol", protocol,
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
  app.add_option("--weights", evaluation.weights,
                 "Folder with the metrics' weight files (default: those installed by oasis-models)")
      ->option_text("FOLDER");
  app.add_flag("--weights-help", weights_help,
               "List the weight files that each metric needs, and exit");
  app.add_flag("--download-weights", options.download,
               "Download the weights that --metrics and --protocol need, then score any clips");
  app.add_flag("--unchecked-weights", unchecked,
               "Accept weight files whose hash differs from the published one");
  begin_group(app, "Results");
  add_json_option(app, options.json_file, "Results");
  app.add_option("--published", options.published,
                 "Also show the published results for this test set, such as UDM10 (default with "
                 "--dataset: the name of its folder)")
      ->option_text("SET");
  app.add_option("--name", evaluation.method,
                 "Name of the method (default: --model, or the base name of --output)");
  app.add_option("--csv", options.csv,
                 "Write the per-clip scores as CSV; with --dataset, the summary")
      ->option_text("FILE");
  app.add_option("--html", options.html, "Write a self-contained HTML report with plots and images")
      ->option_text("FILE");
  app.add_flag("--fresh", options.fresh,
               "Upscale and score every clip again, ignoring cached results");
  begin_group(app, "General");
  add_device_option(app, device);
  app.add_option(
         "--precision", precision,
         "Compute precision of --model (default: as in oasis-infer); the metrics always use fp32")
      ->transform(CLI::IsMember({"fp32", "bf16", "fp16"}, CLI::ignore_case));
  add_threads_option(app, evaluation.threads);
  add_verbosity_options(app);
  app.set_version_flag("--version", "oasis-eval " + version());
  app.footer(kEvalExamples);
  if (!parse_command_line(app, "oasis-eval", argc, argv)) return Mode::nothing;
  if (weights_help) {
    fmt::print("{}", eval::weights_help());
    return Mode::nothing;
  }
  const Mode mode = select_mode(options);
  const bool upscales = mode == Mode::test_sets;
  if (protocol.empty()) protocol = upscales ? "dove" : "plain";
  evaluation.metrics = eval::select_metrics(metrics);
  evaluation.protocol = eval::load_protocol(protocol, changes);
  if (mode == Mode::download) return mode;

  if (!upscales && !precision.empty() && precision != "fp32") {
    throw Error(
        ExitCode::usage,
        fmt::format("--precision {} needs --model: the metrics always use fp32", precision));
  }
  options.sets.model.scene.color_fix = color_fix == "auto" ? "" : color_fix;
  options.sets.model.keep_chunk = app.count("--chunk") > 0;
  options.sets.output = options.output;
  options.sets.published = options.published;
  options.sets.resume = !options.fresh;
  options.default_metrics = metrics.empty();
  options.json = app.count("--json") > 0;
  evaluation.pictures = !options.html.empty();
  evaluation.device = parse_device(device);
  set_tf32_for(precision);
  options.sets.model.loading = {
      .device = evaluation.device,
      .precision = upscales && precision.empty()
                       ? jobs::default_precision(options.sets.model.name, {}, evaluation.device)
                       : precision_from(precision, evaluation.device),
      .direct_convolution = decoder_conv == "direct"};
  if (metrics.empty() && options.bars.empty() && !options.output.empty()) {
    log::info("protocol {}; default metrics: {}", protocol, fmt::join(evaluation.metrics, ", "));
  }
  evaluation.deviations = eval::deviations(eval::load_protocol(protocol), evaluation.protocol);
  if (!frames.empty()) {
    evaluation.frames = media::parse_frame_range(frames);
    evaluation.deviations.push_back(fmt::format("frames {} only", frames));
  }
  evaluation.checked_weights = !unchecked;
  if (unchecked) evaluation.deviations.push_back("weight files not checked by hash");
  return mode;
}

/// The catalogue entries that `--download-weights` installs. A `--weights` folder is never changed.
std::vector<std::string> weights_to_download(const eval::EvaluationOptions& asked) {
  if (asked.weights.empty()) return eval::weights_of(asked.metrics, asked.protocol);
  eval::WeightFolder own(asked.weights, /*checked=*/false);
  for (const std::string& name : asked.metrics) {
    for (const auto& file : eval::metric_named(name, asked.protocol).files) {
      if (!own.find(file).path.empty()) continue;
      throw Error(
          ExitCode::usage,
          fmt::format(
              "--download-weights does not write to --weights {}, which lacks {}: omit --weights; "
              "OASIS_MODELS_DIR sets where weights are installed",
              asked.weights.string(), file.names.front()));
    }
  }
  return {};
}

/// An absolute path without a trailing slash.
fs::path full_path(const fs::path& path) {
  return (fs::absolute(path) / "").lexically_normal().parent_path();
}

/// The number of clips that have no score.
std::size_t failed_clips(const eval::EvaluationResult& result) {
  return static_cast<std::size_t>(std::ranges::count_if(result.clips, [](const auto& clip) {
    return !clip.error.empty() ||
           std::all_of(clip.scores.begin(), clip.scores.end(),
                       [](const auto& score) { return std::isnan(score.second); });
  }));
}

/// Scores the clips of one method. Sets `code` to an error if some of them could not be scored.
eval::EvaluationResult evaluate(const Options& options, const fs::path& output, ExitCode& code) {
  const auto pairs = eval::pair_clips(output, options.reference, options.input);
  eval::EvaluationOptions evaluation = options.evaluation;
  const fs::path folder = full_path(output);
  if (evaluation.method.empty()) {
    evaluation.method = fs::is_directory(folder) ? folder.filename() : folder.stem();
  }
  // Per-clip scores are cached next to the results file or, without one, next to the clips.
  for (const fs::path& beside : {fs::path(options.json_file), options.csv, options.html, folder}) {
    if (beside.empty() || options.fresh) continue;
    evaluation.clips = beside.string() + ".clips";
    break;
  }
  auto done = eval::evaluate(pairs, evaluation);
  const std::size_t failed = failed_clips(done.result);
  if (failed == done.result.clips.size()) {
    code = ExitCode::unreadable_input;
  } else if ((failed > 0 || done.wrong_weights) && code == ExitCode::done) {
    code = ExitCode::batch_partly_failed;
  }
  return std::move(done.result);
}

/// Writes `result` as JSON, CSV or tables, as the options request. It is an evaluation, a
/// comparison, or the summary of test sets.
template <typename Result>
void write(const Result& result, const Options& options) {
  if (options.json && options.json_file.empty()) fmt::print("{}", eval::to_json(result));
  if (!options.json_file.empty()) write_file(options.json_file, eval::to_json(result));
  if (!options.csv.empty()) write_file(options.csv, eval::to_csv(result));
  if (options.prints_tables()) fmt::print("{}", eval::to_text(result));
}

/// Upscales and scores each `--dataset` with `--model`.
ExitCode evaluate_sets(const Options& options) {
  std::size_t clips = 0, failed = 0;
  bool wrong_weights = false;
  const auto sets = eval::evaluate_model(
      options.sets, options.evaluation, [&](const eval::SetResult& set, bool wrong) {
        clips += set.result.clips.size();
        failed += failed_clips(set.result);
        wrong_weights = wrong_weights || wrong;
        if (options.prints_tables()) {
          fmt::print("Set {}\n{}\n", set.name, eval::to_text(set.result));
        }
      });
  for (const eval::SetResult& set : sets) {
    if (options.html.empty()) break;
    fs::path page = options.html;
    if (sets.size() > 1) {
      page.replace_filename(
          fmt::format("{}-{}{}", page.stem().string(), set.name, page.extension().string()));
    }
    eval::write_page(set.result, page);
  }
  write(sets, options);
  if (failed == clips) return ExitCode::unreadable_input;
  return failed > 0 || wrong_weights ? ExitCode::batch_partly_failed : ExitCode::done;
}

void judge(const Options& options) {
  if (options.compare.empty()) {
    throw Error(ExitCode::usage, "--bars: give --compare BASE METHOD..., folders SET/*.json");
  }
  const std::vector<fs::path> methods(options.compare.begin() + 1, options.compare.end());
  const auto report = eval::judge_bars(options.bars, options.compare.front(), methods);
  if (options.json && options.json_file.empty()) fmt::print("{}", report.json);
  if (!options.json_file.empty()) write_file(options.json_file, report.json);
  if (!options.markdown.empty()) write_file(options.markdown, report.text);
  if (options.prints_tables()) fmt::print("{}", report.text);
}

/// Gives the default metrics of the plain protocol a warping error that needs no weights.
void add_ewarp_without_raft(Options& options) {
  eval::EvaluationOptions& evaluation = options.evaluation;
  const eval::Metric ewarp = eval::metric_named("ewarp", evaluation.protocol);
  if (!options.default_metrics || evaluation.protocol.name != "plain" || ewarp.files.empty())
    return;
  if (ewarp.needs_reference && options.reference.empty() && options.sets.datasets.empty()) return;
  eval::WeightFolder weights(evaluation.weights, /*checked=*/false);
  if (weights.find(ewarp.files.front()).path.empty())
    evaluation.metrics.emplace_back(eval::kEwarpByDis);
}

int score(Mode mode, const Options& options) {
  keep_freed_memory();
  set_threads(thread_count(options.evaluation.threads));
  if (mode == Mode::test_sets) {
    survive_failed_writes();
    return static_cast<int>(evaluate_sets(options));
  }
  if (mode == Mode::bars) {
    judge(options);
    return 0;
  }
  auto code = ExitCode::done;
  std::vector<eval::PublishedRow> published;
  if (!options.published.empty()) {
    published = eval::published_rows(eval::configs_folder("published"), options.published);
  }
  if (mode == Mode::clips) {
    auto result = evaluate(options, options.output, code);
    result.published = std::move(published);
    write(result, options);
    if (!options.html.empty()) eval::write_page(result, options.html);
    return static_cast<int>(code);
  }
  std::vector<eval::EvaluationResult> methods;
  std::vector<fs::path> paths;
  for (const fs::path what : options.compare) {
    const bool done = fs::is_regular_file(what) && what.extension() == ".json";
    methods.push_back(done ? eval::read_results(what) : evaluate(options, what, code));
    paths.push_back(full_path(what));
  }
  if (options.evaluation.method.empty()) eval::name_methods_apart(methods, paths);
  if (!published.empty()) methods.front().published = std::move(published);
  const eval::Comparison comparison = eval::compare(std::move(methods));
  write(comparison, options);
  if (!options.html.empty()) eval::write_page(comparison, options.html);
  return static_cast<int>(comparison.empty ? ExitCode::unreadable_input : code);
}

int run(int argc, char** argv) {
  Options options;
  const Mode mode = parse(argc, argv, options);
  if (mode == Mode::nothing) return 0;
  install_interrupt_handlers();
  std::vector<std::string> weights;
  if (options.download) weights = weights_to_download(options.evaluation);
  if (mode == Mode::download) {
    convert::download_weights(weights);
    return 0;
  }
  auto download = ExitCode::done;
  try {
    if (options.download) convert::install_weights(weights);
  } catch (const Error& error) {
    throw_if_interrupted();
    log::error("{}", error.what());
    download = error.code();
  }
  add_ewarp_without_raft(options);
  const int code = score(mode, options);
  return download == ExitCode::done ? code : static_cast<int>(download);
}

}  // namespace

int eval_main(int argc, char** argv) {
  return run_program([&] { return run(argc, argv); },
                     "omit the metrics that use neural networks, or lower --threads; with "
                     "--model, choose a smaller --chunk or --tile");
}

}  // namespace oasis::cli
