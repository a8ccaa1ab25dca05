#include "train/kinds/run_kind.h"

#include <ATen/Context.h>

#include <utility>

#include "core/files/model_writing.h"
#include "core/memory.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/own_start.h"

namespace oasis::train {

std::shared_ptr<RunKind> choose_kind(const config::ConfigNode& root, const Supplied& supplied) {
  if (supplied.model) return custom_run();
  if (root.has("network")) return frame_network_run();
  const Pretraining part = read_pretraining(root);
  if (part != Pretraining::off) return pretraining_run(part);
  if (root.has("distil")) return decoder_distillation_run();
  return oasis_run();
}

std::filesystem::path RunKind::prepare_start(TrainConfig& config, const StartTools& tools) const {
  if (config.start.empty()) return {};
  if (tools.leads) {
    const ModelWriting hashes_once({});
    keep_start(config, tools.stored);
  }
  return std::exchange(config.start, own_start_path(config.output, config.start));
}

PlannedModel RunKind::report_plan(const TrainConfig& /*config*/, c10::Device /*device*/,
                                  int /*world*/, const Extensions& /*extensions*/) const {
  throw Error(ExitCode::usage, "--plan is for OASIS and custom models; use --dry-run");
}

std::int64_t RunKind::ram_bytes(const TrainConfig& /*config*/, c10::Device /*device*/,
                                Comm& /*comm*/, int /*ranks*/) const {
  return available_memory() / 2;
}

void RunKind::explain_use(const TrainConfig& /*config*/, const std::string& model) const {
  log::info("to make this model the default of oasis-infer and try it:");
  log::info("  oasis-models default {}", model);
  log::info("  oasis-infer in.mp4 out.mp4");
}

void explain_use_in_program(const std::string& model) {
  log::info(
      "to run this model, pass --model {} to this program's infer or eval (ov.main in Python, "
      "cli::infer_main or cli::eval_main in C++)",
      model);
}

bool TrainConfig::is_latent_only() const { return !kind->results(*this).video; }
bool TrainConfig::needs_target_latent() const { return kind->results(*this).target_latent; }

PassResults critic_results(const TrainConfig& config) {
  return {config.loss.adversarial > 0 || config.custom_losses_need_video(),
          config.needs_target_latent() && config.supplied.losses};
}

namespace {

ForwardPass plain_pass(TrainableModel& model, PassResults with) {
  return [&model, with](const MicroBatch& batch) {
    at::manual_seed(batch.seed);  // for the model's noise and dropout
    // A custom model may change its inputs in place, so it gets copies.
    const TrainableModel::Prediction prediction =
        model.predict_for_loss(batch.lq.clone(), batch.hq.clone(), {}, with.target_latent);
    StepPrediction step{prediction, batch.lq, {{batch.hq}}};
    if (!with.target_latent) return step;
    const at::Tensor &latent = step.output.latent, &target = step.target_latent;
    if (latent.defined() && target.defined()) return step;
    throw Error(ExitCode::usage,
                "loss.latent, and a custom loss that needs the target latent, need a model whose "
                "predict_for_loss returns a latent and its target: override it, or turn both off");
  };
}

at::Tensor no_velocity(const at::Tensor& /*latent*/, const at::Tensor& /*timesteps*/) {
  throw Error(ExitCode::usage,
              "a loss cannot call velocity with pretrain, network or a custom model");
}

}  // namespace

ModelInTraining with_plain_passes(std::unique_ptr<TrainableModel> model,
                                  const TrainConfig& config) {
  TrainableModel& trained = *model;
  return {std::move(model), plain_pass(trained, config.kind->results(config)),
          plain_pass(trained, critic_results(config)), no_velocity};
}

}  // namespace oasis::train
