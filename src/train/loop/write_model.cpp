#include "train/loop/write_model.h"

#include "core/files/exchange_folders.h"
#include "core/files/file_hash.h"
#include "core/files/model_writing.h"
#include "core/files/output_claim.h"
#include "core/files/rename_path.h"
#include "model/custom/custom_folder.h"
#include "oasis/checkpoint/safetensors.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/disk_space.h"
#include "train/run/failure_of.h"
#include "train/run/make_room.h"
#include "train/run/run_results.h"
#include "train/run/user_files.h"
#include "trainable/run_origin.h"

namespace oasis::train {
namespace {

/// Returns the path to replace when saving a model to `folder`. A symlink is followed only if its
/// target is empty or holds the model that this run last saved there. Otherwise the link itself is
/// replaced, so that another model is never overwritten.
std::filesystem::path folder_to_replace(const std::filesystem::path& folder,
                                        const std::filesystem::path& output) {
  std::filesystem::path resolved = resolve_output_folder(folder);
  if (!is_symlink(resolved)) return resolved;
  const std::filesystem::path target = canonical(resolved);
  bool is_own = false;
  failure_of([&] {
    is_own = read_run_record(output).written[folder.filename()] == file_hash(target / "model.yaml");
  });
  // Follow the link only if its target is not inside a run's folder (marked by run.json). The hash
  // behind `is_own` is not enough, since another run may have written an identical model.
  if (is_own && !exists(target.parent_path() / "run.json")) return resolve_output_folder(target);
  log::warn("{} links to {}, which is not this run's own folder: only the link is replaced",
            folder.string(), target.string());
  return resolved;
}

}  // namespace

bool write_model(const std::filesystem::path& folder, TrainStep& training,
                 Checkpointer& checkpointer, const TrainConfig& config, Comm& comm,
                 std::int64_t step, const std::optional<ModelScore>& score,
                 const std::filesystem::path& critic_file) {
  checkpoint::StateDict of_losses = training.optimizer().gather("master");
  checkpoint::StateDict ema_of_losses = training.optimizer().gather("ema");
  checkpoint::StateDict master, ema;
  for (const auto& parameter : training.model().trained()) {
    master.insert(of_losses.extract(parameter.first));
    ema.insert(ema_of_losses.extract(parameter.first));
  }
  if (!of_losses.empty()) {
    for (const auto& buffer : training.loss_buffers().of_critics()) of_losses.insert(buffer);
  }
  training.summarise_adapter();
  const auto write = [&] {
    if (comm.rank() != 0) return;
    const TrainableModel& trained = training.model();
    const std::filesystem::path target = folder_to_replace(folder, config.output);
    OutputClaim claim(target);
    const ModelWriting writing({.interruptible = false});
    const std::string provenance =
        run_provenance(step, config.stage, trained.origin(), config.teacher);
    trained.save(claim.part(), master, ema, provenance);
    config.kind->complete_folder(claim.part(), trained, config, provenance,
                                 training.composition().current().bases);
    model::record_training_step(claim.part(), step);
    if (score) write_score(claim.part(), *score);
    if (!is_symlink(target)) keep_user_files(target, claim.part(), config.kind->own_files(target));
    if (!critic_file.empty() && !of_losses.empty()) {
      try {
        checkpoint::write_safetensors(critic_file, of_losses, {{"format", "pt"}});
      } catch (const WorkKept& error) {
        // Only the file of the losses' parameters failed. Warn, and still save the model.
        log::warn("{}", error.what());
      }
    }
    const std::string card = file_hash(claim.part() / "model.yaml");
    replace_folder(claim, target);
    update_run_record(config.output,
                      [&](RunRecord& run) { run.written[folder.filename()] = card; });
  };
  std::size_t shard_bytes = 0;
  for (const auto& item : training.optimizer().shard()) shard_bytes += item.second.nbytes();
  const bool is_final = !critic_file.empty();
  const RoomNeed need{
      .output = config.output,
      .target = folder,
      .bytes = model_bytes(config, static_cast<std::int64_t>(shard_bytes) * comm.world()),
      .step = step,
      .may_delete_good = (step >= config.steps || is_final) && !checkpointer.is_astray()};
  // The final model may make room even if that has not helped an earlier save.
  RoomMaker own;
  RoomMaker& room_maker = is_final ? own : checkpointer.room_maker();
  const std::string problem =
      room_maker.write(need, comm, [&](const WriteAttempt& attempt) { return attempt(write); });
  if (!problem.empty()) log::warn("{}: cannot be written ({})", folder.string(), problem);
  return comm.all_gather(problem.empty() ? 1 : 0).front() == 1;
}

}  // namespace oasis::train
