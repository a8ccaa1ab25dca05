#include "train/run/run_results.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/files/clean_up.h"
#include "core/files/copy_bytes.h"
#include "core/files/home_path.h"
#include "core/files/json_file.h"
#include "core/files/rename_path.h"
#include "core/files/write_file.h"
#include "model/model_folder.h"
#include "oasis/core/log.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "trainable/older_runs.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

bool has_content(const fs::path& folder) { return fs::exists(folder) && !fs::is_empty(folder); }

ResultSteps read_result_steps(const fs::path& output) {
  const std::optional<std::int64_t> ended = read_run_record(output).ended_step;
  const auto step_of = [&](const fs::path& folder) -> std::int64_t {
    if (!has_content(folder)) return 0;
    return step_of_model(folder).value_or(std::max<std::int64_t>(ended.value_or(0), 1));
  };
  return {step_of(output / "model"), step_of(output / "best"),
          ended ? *ended : legacy_ended_step(output)};
}

}  // namespace

void refuse_finished_model(const fs::path& output) {
  const fs::path finished = output / "model";
  if (!has_content(finished) || !CheckpointFolder(output).steps().empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("{0} is a finished model, and there is no checkpoint to resume from, so "
                          "training would replace it. To train it further, pass --set start={0} "
                          "and another --out; to start from scratch, choose another output",
                          as_typed(finished)));
}

void keep_finished_work(const fs::path& output, std::int64_t step) {
  fs::create_directories(output);
  empty_trash(output);
  // Fail now if model/ cannot be used as an output folder, rather than after the last step.
  resolve_output_folder(output / "model");
  const ResultSteps results = read_result_steps(output);
  const SetAside aside = results_to_set_aside(results, step);
  std::vector<std::string> kept;
  const auto new_name = [&](const char* name) {
    return kept.emplace_back(unused_name(output / name, step));
  };
  const fs::path log_file = output / "log.csv";
  if (aside.log && fs::exists(log_file)) copy_bytes(log_file, new_name("log.csv"));
  if (aside.best) rename_path(output / "best", new_name("best"));
  if (aside.model) rename_path(output / "model", new_name("model"));
  if (aside.model && fs::exists(output / kCriticFile)) {
    rename_path(output / kCriticFile, new_name(kCriticFile));
  }
  update_run_record(output, [&](RunRecord& record) {
    record.ended_step = std::min(results.ended, step);
    if (aside.model || results.model == 0) record.result.reset();
  });
  if (kept.empty()) return;
  log::warn("{} has results from after step {}, where training begins; they are kept in {}",
            output.string(), step, fmt::join(kept, ", "));
}

std::string as_recorded(const std::string& text) { return parse_json(json_line(text), "a text"); }

void record_end(const fs::path& output, std::int64_t step) {
  update_run_record(output, [step](RunRecord& record) { record.ended_step = step; });
}

fs::path unused_name(const fs::path& path, std::int64_t step) {
  const std::string stem = fmt::format("{}-before-{}", path.stem().string(), step);
  const std::string extension = path.extension().string();
  fs::path aside = path.parent_path() / (stem + extension);
  for (int number = 2; fs::exists(fs::symlink_status(aside)); ++number) {
    aside.replace_filename(fmt::format("{}-{}{}", stem, number, extension));
  }
  return aside;
}

std::optional<std::int64_t> step_of_model(const fs::path& folder) {
  std::optional<std::int64_t> step;
  failure_of([&] { step = model::ModelFolder(folder).card.origin.step; });
  if (const auto score = read_score(folder); score && !step) return score->step;
  return step;
}

std::optional<std::int64_t> finished_step(const fs::path& output) {
  if (!has_content(output / "model")) return std::nullopt;
  if (const auto step = step_of_model(output / "model")) return step;
  const std::optional<RunResult> result = read_run_record(output).result;
  return result ? std::optional(result->step) : std::nullopt;
}

void write_score(const fs::path& folder, const ModelScore& score) {
  write_file(folder / "validation_score.json", nlohmann::ordered_json(score).dump(1) + "\n");
}

std::optional<ModelScore> read_score(const fs::path& folder) {
  const fs::path file = folder / "validation_score.json";
  std::optional<ModelScore> score;
  failure_of([&] { score = read_json<nlohmann::ordered_json>(file).get<ModelScore>(); });
  return score;
}

}  // namespace oasis::train
