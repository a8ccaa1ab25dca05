#include "train/run/finished_work.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/files/copy_bytes.h"
#include "core/files/home_path.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "trainable/run_origin.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Only a run that has finished, or has saved a checkpoint and stopped, writes this file.
constexpr const char* kReportOfEndedRun = "report.html";

bool has_content(const fs::path& folder) { return fs::exists(folder) && !fs::is_empty(folder); }

/// Returns the step at which training wrote the model in `folder`. Returns nothing if the folder
/// does not say, like that of a custom model.
std::optional<std::int64_t> written_at(const fs::path& folder) {
  std::string provenance;
  failure_of([&] { provenance = model::ModelFolder(folder).card.provenance; });
  const std::int64_t step = step_in_provenance(provenance);
  if (step == 0 && provenance.find(": 0 steps of stage") == std::string::npos) return std::nullopt;
  return step;
}

/// Whether `folder` holds a model from after `step`. A model of an unknown step is assumed to be
/// newer only than the start of a run.
bool is_ahead_of(const fs::path& folder, std::int64_t step) {
  return has_content(folder) && written_at(folder).value_or(1) > step;
}

bool has_ended_since_best(const fs::path& output) {
  const fs::path report_file = output / kReportOfEndedRun, card = output / "best/model.yaml";
  return fs::exists(report_file) && fs::exists(card) &&
         fs::last_write_time(report_file) >= fs::last_write_time(card);
}

}  // namespace

fs::path unused_name(const fs::path& path, std::int64_t step) {
  const std::string stem = fmt::format("{}-before-{}", path.stem().string(), step);
  const std::string extension = path.extension().string();
  fs::path aside = path.parent_path() / (stem + extension);
  for (int number = 2; fs::exists(fs::symlink_status(aside)); ++number) {
    aside.replace_filename(fmt::format("{}-{}{}", stem, number, extension));
  }
  return aside;
}

void refuse_finished_model(const fs::path& output) {
  const fs::path finished = output / "model";
  if (!has_content(finished) || !CheckpointFolder(output).steps().empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("{0} is a finished model, and there is no checkpoint to resume from, so "
                          "training would replace it. To train it further, pass --set start={0} "
                          "and another --out; to start from scratch, choose another output",
                          as_typed(finished)));
}

void keep_finished_work(const fs::path& output) {
  const std::vector<std::int64_t> steps = CheckpointFolder(output).steps();
  const std::int64_t step = steps.empty() ? 0 : steps.back();
  // After a crash, best/ may be ahead of the newest checkpoint. The run simply repeats those steps.
  if (step > 0 && !is_ahead_of(output / "model", step) && !has_ended_since_best(output)) return;
  std::vector<fs::path> ahead;
  for (const char* name : {"best", "model"}) {
    if (is_ahead_of(output / name, step)) ahead.push_back(output / name);
  }
  std::vector<std::string> kept;
  const bool keeps_log = !ahead.empty() || (step == 0 && fs::exists(output / kReportOfEndedRun));
  if (const fs::path log_file = output / "log.csv"; keeps_log && fs::exists(log_file)) {
    kept.push_back(unused_name(log_file, step).string());
    copy_bytes(log_file, kept.back());
  }
  for (const fs::path& folder : ahead) {
    kept.push_back(unused_name(folder, step).string());
    fs::rename(folder, kept.back());
  }
  if (kept.empty()) return;
  log::warn("{} has results from after step {}, where training begins; they are kept in {}",
            output.string(), step, fmt::join(kept, ", "));
}

}  // namespace oasis::train
