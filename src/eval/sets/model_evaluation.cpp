#include "eval/sets/model_evaluation.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>

#include "core/files/write_file.h"
#include "eval/alignment.h"
#include "eval/iqa/iqa_metrics.h"
#include "eval/metric_failure.h"
#include "eval/published.h"
#include "eval/sets/earlier_results.h"
#include "eval/sets/set_cost.h"
#include "eval/sets/test_set.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

std::vector<PublishedRow> rows_to_show(const ModelEvaluation& job, const TestSet& set) {
  const fs::path tables = configs_folder("published");
  return job.published.empty() ? find_published_rows(tables, set.name)
                               : published_rows(tables, job.published);
}

void create_output_folder(const fs::path& folder) {
  std::error_code error;
  fs::create_directories(folder, error);
  if (!error) return;
  throw Error(ExitCode::usage, fmt::format("--output: cannot create the folder {}: {}",
                                           folder.string(), error.message()));
}

/// Adds what limits the meaning of a set's scores to its reports, and to the summary's `notes`.
void add_cautions(const TestSet& set, const std::string& shift, EvaluationResult& result,
                  std::vector<std::string>& notes) {
  for (const auto& text : summarise(set.findings, /*all=*/true)) result.warnings.push_back(text);
  if (!shift.empty()) notes.push_back(result.warnings.emplace_back(shift));
  if (set.has_dove_layout || result.published.empty()) return;
  result.has_other_lq = true;
  notes.push_back(result.warnings.emplace_back(
      "the published rows are not comparable: they were measured on DOVE's LQ clips, and this set "
      "does not have DOVE's layout (GT or GT-Video, and LQ or LQ-Video)"));
  for (PublishedRow& row : result.published) row.source += " (other LQ clips: not comparable)";
}

}  // namespace

std::vector<ListedSet> list_sets(const ModelEvaluation& job, const SettingNames& names) {
  std::vector<ListedSet> sets;
  for (const TestSet& set : find_test_sets(job.datasets, job.check_content, names)) {
    sets.push_back({set, rows_to_show(job, set), describe_shift(set.clips)});
    if (!sets.back().shift.empty()) log::warn("{}: {}", set.name, sets.back().shift);
  }
  return sets;
}

std::pair<SetResult, ExitCode> complete_set_result(const ListedSet& set, UpscaledSet upscaled,
                                                   const infer::ModelRecord& model,
                                                   Evaluation done) {
  done.result.versions["model"] = model.text;
  done.result.versions["model_settings"] = model.settings.text();
  if (!model.program.empty()) done.result.versions["model_program"] = model.program;
  if (!model.adapter.empty()) done.result.versions["model_adapter"] = model.adapter;
  done.result.published = set.published;
  fit_published_rows(done.result);
  if (std::string note = describe_other_clip_count(done.result); !note.empty()) {
    upscaled.notes.push_back(std::move(note));
  }
  add_cautions(set, set.shift, done.result, upscaled.notes);
  done.result.is_downscaled = upscaled.downscaled;
  if (upscaled.downscaled && !done.result.published.empty()) {
    done.result.deviations.emplace_back("input downscaled");
    upscaled.notes.emplace_back(
        "the input of the published rows was not downscaled, so they are not comparable");
  }
  const ExitCode code = metrics_exit_code(done);
  return {{set.name, std::move(done.result), std::move(upscaled.notes)}, code};
}

void write_set_results(const fs::path& folder, const SetResult& set) {
  write_file(folder / (set.name + ".json"), to_json(set.result));
  write_file(folder / (set.name + ".csv"), to_csv(set.result));
}

std::vector<SetResult> evaluate_model(const ModelEvaluation& job, EvaluationOptions options,
                                      const SetScored& scored) {
  if (!job.published.empty() && job.datasets.size() > 1) {
    throw Error(ExitCode::usage,
                "--published applies to a single --dataset; with several, the folder names select "
                "the published rows");
  }
  prepare_iqa_metrics(options);  // Refuses now; other failures are counted when scoring meets them.
  const std::vector<ListedSet> sets = list_sets(job, options.names);

  std::vector<UpscaledSet> upscaled;
  infer::ModelRecord identity;
  std::optional<std::int64_t> step;
  MethodCost cost;
  {  // This scope frees the model's VRAM before the metrics' networks are loaded.
    const SetUpscaler upscaler(job.model, options);
    identity = upscaler.identity();
    step = upscaler.step();
    cost = upscaler.count_cost();
    set_other_results_aside(job.output, sets, identity);
    for (const TestSet& set : sets) {
      log::info("{}: input {}, ground truth {}", set.name, set.lq.string(),
                set.gt.empty() ? "none" : set.gt.string());
      create_output_folder(job.output / set.name);
      rename_earlier_clips(set, job.output / set.name);
      upscaled.push_back(upscaler.upscale(set, job.output / set.name, job.resume));
    }
  }

  if (options.method.empty()) options.method = job.model.name;
  std::vector<SetResult> results;
  for (std::size_t i = 0; i < sets.size(); ++i) {
    if (job.resume) options.clips = job.output / (sets[i].name + ".clips");
    auto [result, code] =
        complete_set_result(sets[i], upscaled[i], identity, evaluate(upscaled[i].pairs, options));
    result.result.step = step;
    add_costs(cost, upscaled[i].timings, result.result);
    if (job.resume) keep_stored_timings(job.output / (sets[i].name + ".json"), result.result);
    // The first set with ground truth has already reported all missing weight files.
    if (!sets[i].gt.empty()) options.warn_of_missing_weights = false;
    write_set_results(job.output, result);
    scored(results.emplace_back(std::move(result)), code);
  }
  write_file(job.output / "summary.csv", to_csv(results));
  return results;
}

}  // namespace oasis::eval
