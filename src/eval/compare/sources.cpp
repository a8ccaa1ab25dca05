#include "eval/compare/sources.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "catalogue/saved_runs.h"
#include "core/files/home_path.h"
#include "core/files/utf8_name.h"
#include "eval/results_csv.h"
#include "eval/sets/earlier_results.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/eval/results_file.h"
#include "report/curves.h"
#include "trainable/run_record.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

bool is_present(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

bool is_run_folder(const fs::path& path) {
  return is_present(path / "run.json") || catalogue::run_of(path) == path;
}

[[noreturn]] void refuse_unscored(const Source& source) {
  const std::string path = as_typed(source.path);
  const std::string output =
      source.run.empty() ? "FOLDER, and compare that folder" : as_typed(source.folder);
  throw Error(ExitCode::unreadable_input,
              fmt::format("--compare: {} has no test-set scores. Score it with: oasis-eval --model "
                          "{} --dataset SET --output {}",
                          path, path, output));
}

/// Refuses the CSV files that OASIS writes, which would otherwise be read as lists of clips.
void refuse_csv_report(const fs::path& file) {
  if (!fs::is_regular_file(file)) return;  // Reading would empty a pipe.
  std::string start(128, ' ');
  std::ifstream(file).read(start.data(), std::ssize(start));
  std::vector<fs::path> scores;
  if (start.starts_with("clip,frames,width,height,")) {
    scores = {fs::path(file).replace_extension(".json")};
  } else if (start.starts_with("set,method,clips,")) {
    scores = list_set_files(file.has_parent_path() ? file.parent_path() : ".", /*is_of_run=*/false);
  } else if (!start.starts_with("set,metric,") && !start.starts_with(kComparisonCsvHeader) &&
             !start.starts_with(report::kLogHeader)) {
    return;
  }
  std::string advice =
      "a run's folder, or the JSON file of oasis-eval OUTPUT REFERENCE --json FILE.json";
  if (!scores.empty() && is_present(scores.front())) {
    advice = as_typed(scores.front());
    if (scores.size() > 1) advice += ", or its folder for all test sets";
  }
  throw Error(ExitCode::unreadable_input,
              fmt::format("--compare: {} is a CSV report, which cannot be compared. Pass {}",
                          as_typed(file), advice));
}

/// Splits "NAME=PATH" at the first sign that leaves an existing path.
Source split_argument(const std::string& argument) {
  Source source;
  source.path = argument;
  std::vector<std::string> tried;
  for (std::size_t sign = 0; !is_present(source.path);) {
    sign = argument.find('=', sign + 1);
    if (sign == std::string::npos) {
      if (tried.empty()) tried.push_back(as_typed(source.path));
      throw Error(ExitCode::unreadable_input, fmt::format("--compare {}: {} does not exist",
                                                          argument, fmt::join(tried, " or ")));
    }
    source.label = utf8_name(argument.substr(0, sign));
    source.path = argument.substr(sign + 1);
    tried.push_back(as_typed(source.path));
  }
  return source;
}

/// Returns the run whose scores `folder` holds, or an empty path.
fs::path run_of_scores(const fs::path& folder) {
  const fs::path whole = full_path(folder), run = whole.parent_path();
  return whole.filename() == "evaluation" && is_run_folder(run) ? run : fs::path();
}

/// Finds the output of `clip` in the `folder` of its set. The stored path leads elsewhere if that
/// folder was copied or renamed, so only its end is used, which has at least as many parts as the
/// clip's name.
fs::path find_output(const ClipResult& clip, const fs::path& folder) {
  const std::vector<fs::path> parts(clip.output.begin(), clip.output.end());
  fs::path end, expected;
  auto depth = std::ranges::count(clip.name, '/');
  for (auto part = parts.rbegin(); part != parts.rend() && !part->has_root_path(); ++part) {
    if (part->empty()) continue;  // a trailing slash
    end = end.empty() ? *part : *part / end;
    if (depth-- > 0) continue;
    if (is_present(folder / end)) return folder / end;
    if (expected.empty()) expected = folder / end;
  }
  return expected;
}

/// Early models record no step, so the scores of such a model get that of its run here.
std::optional<std::int64_t> read_final_step(Source& source, const train::RunRecord& record) {
  std::optional<std::int64_t> step;
  if (record.result) {
    step = record.result->step;
  } else if (model::holds_model(source.run / "model")) {
    // Up to release 0.15.0, only oasis-train recorded a result.
    step = model::ModelFolder(source.run / "model").card.origin.step;
    if (!step) {
      step = catalogue::saved_steps(source.run, /*with_best=*/false).front().step;
      for (auto& [set, result] : source.results) result.step = result.step.value_or(*step);
    }
  }
  const auto is_later = [&](const auto& entry) { return step < entry.second.step; };
  const bool was_continued =
      step < record.ended_step || std::ranges::any_of(source.results, is_later);
  return was_continued ? std::nullopt : step;
}

}  // namespace

fs::path full_path(const fs::path& path) {
  return (fs::absolute(path) / "").lexically_normal().parent_path();
}

Source find_source(const std::string& argument) {
  Source source = split_argument(argument);
  const fs::path& path = source.path;
  if (!fs::is_directory(path)) {
    refuse_csv_report(path);
    if (path.extension() != ".json") return source;
    source.files = {path};
    source.run = run_of_scores(fs::absolute(path).parent_path());
    return source;
  }
  const bool is_run = is_run_folder(path);
  source.run = is_run ? path : run_of_scores(path);
  source.folder = is_run ? path / "evaluation" : path;
  source.files = list_set_files(source.folder, !source.run.empty());
  if (!source.files.empty()) return source;
  if (!source.run.empty() || model::holds_model(path) || catalogue::is_run_or_checkpoint(path)) {
    refuse_unscored(source);
  }
  source.folder.clear();
  return source;
}

void read_source(Source& source) {
  for (const fs::path& file : source.files) {
    const std::string set = source.folder.empty() ? "" : utf8_name(file.stem());
    EvaluationResult& result = source.results[set] = read_results(file);
    if (set.empty()) continue;
    for (ClipResult& clip : result.clips)
      clip.output = find_output(clip, source.folder / file.stem());
  }
  if (source.run.empty()) return;
  const train::RunRecord record = train::read_run_record(source.run);
  source.final_step = read_final_step(source, record);
}

}  // namespace oasis::eval
