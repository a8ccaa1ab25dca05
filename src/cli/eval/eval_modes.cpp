#include "cli/eval/eval_modes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "core/files/home_path.h"
#include "core/files/special_file.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/terminal.h"
#include "core/threads.h"
#include "eval/compare/figure.h"
#include "eval/compare/figure_inputs.h"
#include "eval/compare/study_report.h"
#include "eval/compare/table_file.h"
#include "eval/metric_failure.h"
#include "eval/published.h"
#include "eval/results_text.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"
#include "train/run/stored_settings.h"

namespace oasis::cli {
namespace {

namespace fs = std::filesystem;

/// The number of clips that have no score.
std::size_t failed_clips(const eval::EvaluationResult& result) {
  return static_cast<std::size_t>(std::ranges::count_if(result.clips, [](const auto& clip) {
    return !clip.error.empty() ||
           std::all_of(clip.scores.begin(), clip.scores.end(),
                       [](const auto& score) { return std::isnan(score.second); });
  }));
}

ExitCode code_of_clips(std::size_t clips, std::size_t failed) {
  if (failed == clips) return ExitCode::unreadable_input;
  return failed > 0 ? ExitCode::batch_partly_failed : ExitCode::done;
}

/// Scores the clips of one method. Sets `code` to an error if some of them could not be scored.
eval::EvaluationResult evaluate(const EvalOptions& options, const fs::path& output,
                                ExitCode& code) {
  const auto pairs = eval::pair_clips(output, options.reference, options.input);
  eval::EvaluationOptions evaluation = options.evaluation;
  const fs::path folder = eval::full_path(output);
  if (evaluation.method.empty()) {
    evaluation.method = fs::is_directory(folder) ? folder.filename() : folder.stem();
  }
  // Per-clip scores are cached next to the results file or, without one, next to the clips.
  for (const fs::path& beside : {fs::path(options.json_file), options.csv, options.html, folder}) {
    if (beside.empty() || names_device(beside) || options.fresh) continue;
    evaluation.clips = beside.string() + ".clips";
    break;
  }
  auto done = eval::evaluate(pairs, evaluation);
  code = eval::more_severe(code, eval::metrics_exit_code(done));
  code =
      eval::more_severe(code, code_of_clips(done.result.clips.size(), failed_clips(done.result)));
  return std::move(done.result);
}

/// Prints the tables of `result` between two texts.
template <typename Result>
void print_tables(const Result& result, const std::string& before = "", const char* after = "") {
  constexpr auto out = terminal::Stream::out;
  terminal::print(out, before + eval::to_text(result, terminal::width(out)) + after);
}

/// Writes `result` as JSON, CSV or tables, as the options request. It is an evaluation, a
/// comparison, or the summary of test sets.
template <typename Result>
void write(const Result& result, const EvalOptions& options) {
  if (options.json && options.json_file.empty()) fmt::print("{}", eval::to_json(result));
  if (!options.json_file.empty()) write_file(options.json_file, eval::to_json(result));
  if (!options.csv.empty()) write_file(options.csv, eval::to_csv(result));
  if (options.prints_tables()) print_tables(result);
}

/// Upscales and scores each `--dataset` with `--model`.
ExitCode evaluate_sets(const EvalOptions& options) {
  survive_failed_writes();
  std::size_t clips = 0, failed = 0;
  auto code = ExitCode::done;
  const auto sets = eval::evaluate_model(
      options.sets, options.evaluation, [&](const eval::SetResult& set, ExitCode failure) {
        code = eval::more_severe(code, failure);
        clips += set.result.clips.size();
        failed += failed_clips(set.result);
        if (options.prints_tables()) print_tables(set.result, "Set " + set.name + "\n", "\n");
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
  return eval::more_severe(code, code_of_clips(clips, failed));
}

std::vector<eval::PublishedRow> requested_rows(const EvalOptions& options) {
  if (options.published.empty()) return {};
  return eval::published_rows(eval::configs_folder("published"), options.published);
}

ExitCode evaluate_clips(const EvalOptions& options) {
  auto code = ExitCode::done;
  auto published = requested_rows(options);
  auto result = evaluate(options, options.output, code);
  result.published = std::move(published);
  eval::fit_published_rows(result);
  write(result, options);
  if (!options.html.empty()) eval::write_page(result, options.html);
  return code;
}

void make_figure(const eval::Study& study, const EvalOptions& options, std::set<fs::path> inputs) {
  inputs.insert({options.table, options.json_file, options.csv, options.html});
  const eval::FigureCrops crops = eval::read_figure_crops(study, options.shown);
  eval::write_figure(crops, options.figure, inputs);
  const auto [x, y, width, height] = crops.box;
  log::info("{} shows --clip {} --frame {} --box {},{},{},{}", options.figure.string(),
            as_typed(crops.clip), crops.frame, x, y, width, height);
}

ExitCode compare_methods(EvalOptions options) {
  std::vector<eval::Source>& sources = options.sources;
  const auto to_score =
      static_cast<std::size_t>(std::ranges::count_if(sources, &eval::Source::is_clips));
  // A browser cannot open a page with the images of many more clips than three methods have.
  if (to_score > 3)
    options.evaluation.max_clips_with_pictures =
        options.evaluation.max_clips_with_pictures * 3 / to_score;
  requested_rows(options);  // This refuses an unknown set before any clip is scored.
  const auto stored = std::ranges::find(sources, false, &eval::Source::is_clips);
  if (stored != sources.end() && !options.scoring_options.empty()) {
    // Beside clips, the options have a use.
    log::write(to_score == 0 ? log::Level::warn : log::Level::info,
               fmt::format("{} cannot apply to {}, which holds finished scores; to score them "
                           "again, pass its clips to --compare",
                           fmt::join(options.scoring_options, ", "), stored->path.string()));
  }
  auto code = ExitCode::done;
  for (eval::Source& source : sources) {
    throw_if_interrupted();
    eval::read_source(source);
    if (!source.run.empty())
      source.settings = compared_settings(train::StoredRun::at_end(source.run));
    if (!source.is_clips()) continue;
    for (const auto& clip : (source.results[""] = evaluate(options, source.path, code)).clips) {
      if (!clip.pictures.frames.empty()) options.evaluation.preferred_clips.push_back(clip.name);
    }
  }
  std::set<fs::path> clips;
  if (!options.figure.empty()) clips = eval::list_compared_clips(sources, options.shown);
  const eval::Study study = eval::compare_sources(std::move(sources), options.study);
  write(study, options);
  if (!options.table.empty()) eval::write_table(study, options.table);
  if (!options.html.empty()) eval::write_page(study, options.html);
  if (!options.figure.empty()) make_figure(study, options, std::move(clips));
  const bool is_any_empty = std::ranges::any_of(study.sets, &eval::StudySet::empty);
  return is_any_empty ? eval::more_severe(code, ExitCode::unreadable_input) : code;
}

}  // namespace

ExitCode run_eval_mode(EvalMode mode, const EvalOptions& options) {
  keep_freed_memory();
  set_threads(thread_count(options.evaluation.threads));
  if (mode == EvalMode::test_sets) return evaluate_sets(options);
  if (mode == EvalMode::clips) return evaluate_clips(options);
  return compare_methods(options);
}

}  // namespace oasis::cli
