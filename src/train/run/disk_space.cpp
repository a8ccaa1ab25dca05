#include "train/run/disk_space.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "core/format_size.h"
#include "oasis/core/log.h"
#include "train/run/run_health.h"
#include "train/run/run_rules.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Returns the total size of the files in a folder and its subfolders, or 0 if it does not exist.
std::int64_t bytes_in(const fs::path& folder) {
  std::int64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator item(folder, error), end; !error && item != end;
       item.increment(error)) {
    std::error_code gone;
    const auto size = item->is_regular_file(gone) ? item->file_size(gone) : 0;
    if (!gone) bytes += static_cast<std::int64_t>(size);
  }
  return bytes;
}

/// The bytes of a model folder without its EMA weights.
std::int64_t bytes_without_ema(const fs::path& model) {
  std::int64_t bytes = bytes_in(model);
  std::error_code error;
  for (const fs::directory_entry& item : fs::directory_iterator(model, error)) {
    if (!item.path().string().ends_with("_ema.safetensors")) continue;
    const auto size = item.file_size(error);
    if (!error) bytes -= static_cast<std::int64_t>(size);
  }
  return bytes;
}

std::string describe_need(const DiskNeed& need) {
  return fmt::format(
      "{} ({} checkpoint{} of {}, {}and {} for models)", format_size(need.all()), need.checkpoints,
      need.checkpoints == 1 ? "" : "s", format_size(need.checkpoint),
      need.clips > 0 ? "up to " + format_size(need.clips) + " for evaluated clips, " : "",
      format_size(need.models));
}

}  // namespace

std::string describe_shortage(const fs::path& output, const DiskNeed& need, std::int64_t present,
                              std::int64_t free) {
  const std::int64_t missing = need.all() - present - free;
  if (missing <= 0) return {};
  return fmt::format(
      "{}: the run will need {}, which is {} more than is available. On a full disk it deletes "
      "{}its oldest checkpoints: to avoid that, free some disk space{}",
      output.string(), describe_need(need), format_size(missing),
      need.clips > 0 ? "its upscaled test clips, then " : "",
      need.clips > 0 ? ", or reduce evaluation.datasets or evaluation.frames" : "");
}

std::int64_t model_bytes(const TrainConfig& config, std::int64_t checkpoint) {
  // With an EMA, a checkpoint has four equally large tensors per parameter: the weights, two Adam
  // moments and the EMA. A model folder may store the EMA at a lower precision.
  const std::int64_t ema = config.optimizer.ema_decay ? checkpoint / 4 : 0;
  const std::int64_t start = bytes_without_ema(config.start);
  const std::int64_t weights = start > 0 ? start : (checkpoint - ema) / 3;
  // A LoRA run saves its EMA merged into a second full copy of the DiT.
  return weights + (config.lora && ema > 0 ? weights : std::min(weights, ema));
}

DiskNeed disk_need(const TrainConfig& config, std::int64_t checkpoint) {
  RunHealth health(config.stop_after_skipped);
  if (config.is_latent_only()) health.expect_sparse_gains();
  // Count the model folders: model/, best/ if the run selects a best model, and any old model/,
  // which is deleted only after the new one is written.
  const bool has_best = !config.data.validation.empty() || !config.best.set_score.empty();
  const int copies = (has_best ? 2 : 1) + (fs::exists(config.output / "model") ? 1 : 0);
  return {.checkpoint = checkpoint,
          .checkpoints = peak_checkpoints(config.steps, config.save_every, config.keep_last,
                                          health.proof_steps()),
          .models = model_bytes(config, checkpoint) * copies};
}

std::int64_t report_disk_need(const TrainConfig& config, std::int64_t checkpoint,
                              std::int64_t clips) {
  DiskNeed need = disk_need(config, checkpoint);
  need.clips = clips;
  log::info("disk: the run will need about {}", describe_need(need));
  std::error_code error;
  const fs::space_info space = fs::space(config.output, error);
  std::int64_t present = 0;
  for (const char* name : {"checkpoints", "model", "best", "evaluation"}) {
    present += bytes_in(config.output / name);
  }
  const std::string shortage = describe_shortage(config.output, need, std::min(present, need.all()),
                                                 static_cast<std::int64_t>(space.available));
  if (!error && !shortage.empty()) log::warn("{}", shortage);
  return std::max<std::int64_t>(need.all() - present, 0);
}

}  // namespace oasis::train
