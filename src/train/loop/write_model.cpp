#include "train/loop/write_model.h"

#include "core/files/copy_bytes.h"
#include "core/files/exchange_folders.h"
#include "core/files/output_claim.h"
#include "oasis/core/log.h"
#include "train/run/failure_of.h"
#include "train/run/run_results.h"
#include "trainable/run_origin.h"

namespace oasis::train {

bool write_model(const std::filesystem::path& folder, TrainStep& training,
                 const TrainConfig& config, Comm& comm, std::int64_t step,
                 const std::optional<ModelScore>& score) {
  const checkpoint::StateDict master = training.optimizer().gather("master");
  const checkpoint::StateDict ema = training.optimizer().gather("ema");
  const std::string problem = failure_of([&] {
    if (comm.rank() != 0) return;
    const OutputClaim claim(folder);
    const TrainableModel& trained = training.model();
    trained.save(claim.part(), master, ema,
                 run_provenance(step, config.stage, trained.origin(), config.teacher));
    model::record_training_step(claim.part(), step);
    if (score) write_score(claim.part(), *score);
    std::error_code absent;
    for (const auto& entry : std::filesystem::directory_iterator(folder, absent)) {
      const auto kind = entry.path().extension(), copy = claim.part() / entry.path().filename();
      if (kind != ".safetensors" && kind != ".yaml" && !exists(copy)) copy_bytes(entry, copy);
    }
    replace_folder(claim.part(), folder);
  });
  if (!problem.empty()) log::warn("{}: cannot be written ({})", folder.string(), problem);
  return comm.all_gather(problem.empty() ? 1 : 0).front() == 1;
}

}  // namespace oasis::train
