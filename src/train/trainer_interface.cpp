// `Trainer` forwards its calls to the training loop, and reports failures to the other ranks.
#include <optional>
#include <utility>

#include "core/precision.h"
#include "train/end_run.h"
#include "train/explain_result.h"
#include "train/loop/training_loop.h"
#include "train/precision.h"
#include "train/run/run_session.h"

namespace oasis::train {

Trainer::Trainer(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
                 c10::Device device, std::shared_ptr<Comm> comm, Validation validation,
                 const Extensions& extensions, std::shared_ptr<TestSets> test_sets)
    : Trainer(StoredRun(config.output), config, std::move(source), device, std::move(comm),
              std::move(validation), extensions, std::move(test_sets)) {}

Trainer::Trainer(const StoredRun& stored, TrainConfig config,
                 std::shared_ptr<const data::SampleSource> source, c10::Device device,
                 std::shared_ptr<Comm> comm, Validation validation, const Extensions& extensions,
                 std::shared_ptr<TestSets> test_sets) {
  config.precision = training_precision(config, stored, device);
  set_tf32_for(config.precision);
  config.supplied.losses = extensions.losses != nullptr;
  plan_loader(config, device, *comm);
  loop_ =
      std::make_unique<Loop>(stored, std::move(config), std::move(source), device, std::move(comm),
                             std::move(validation), extensions, std::move(test_sets));
}

Trainer::Trainer(Trainer&& other) noexcept = default;
Trainer::~Trainer() = default;

bool Trainer::resume() {
  if (!session_) return loop_->resume();
  session_->may_overwrite = true;
  return session_->ranks.run([this] { return loop_->resume() ? 1 : 0; }) == 1;
}

TrainingResult Trainer::run() {
  if (!session_) return loop_->run();
  TrainingResult result;
  session_->ranks.run([&] {
    if (!std::exchange(session_->may_overwrite, false)) {
      refuse_to_overwrite(session_->config.output, "call Trainer::resume first");
    }
    result = loop_->run();
    const std::optional<RunResult> summary = end_run(*session_, *this, result);
    if (summary) explain_result(session_->config, scores(), *summary);
    return 0;
  });
  return result;
}

DryRun Trainer::dry_run() { return loop_->dry_run(); }
RunScores Trainer::scores() const { return loop_->scores(); }
StepTimes Trainer::times() const { return loop_->times(); }

}  // namespace oasis::train
