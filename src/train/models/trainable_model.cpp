#include "train/models/trainable_model.h"

#include <fmt/format.h>

#include "catalogue/saved_runs.h"
#include "core/precision.h"
#include "model/oasis/model_description.h"
#include "oasis/core/error.h"
#include "train/framewise_step.h"
#include "train/models/pretraining.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {
namespace {

void require_framewise_decoder(const TrainConfig& config, const model::ModelFolder& start) {
  const auto decoder = model::read_model_description(start).decoder;
  const auto without_weights = decoder->make(at::TensorOptions(c10::kMeta));
  if (dynamic_cast<const model::FramewiseDecoder*>(without_weights.get()) != nullptr) return;
  throw Error(ExitCode::usage,
              fmt::format("{} needs a rescaler, whose latent stands for frames, but {} has a {} "
                          "decoder: remove the key",
                          config.decoded_frames > 0 ? "train.decoded_frames" : "loss.equivariance",
                          config.start.string(), decoder->kind()));
}

/// The optional results of a pass. The others stay undefined.
struct PassResults {
  bool video;
  bool target_latent;
};

/// The usual pass of OASIS.
ForwardPass oasis_pass(TrainableOasis& model, PassResults with) {
  return [&model, with](const at::Tensor& lq, const at::Tensor& hq, const at::Tensor& condition,
                        const auto&) {
    const at::Tensor target = with.target_latent ? model.target_latent(hq) : at::Tensor();
    const auto [z_l, z_h] = model.latents(lq);
    const auto video = with.video ? model.decode(z_h, lq, condition) : at::Tensor();
    return StepPrediction{{{z_h, video}, target}, lq, hq, {}, z_l};
  };
}

/// The pass for `train.decoded_frames` and `loss.equivariance`.
ForwardPass framewise_pass(TrainableOasis& model, const TrainConfig& config, PassResults with) {
  return [&model, &config, with, &decoder = model.framewise_decoder()](
             const at::Tensor& lq, const at::Tensor& hq, const at::Tensor& /*condition*/,
             const std::vector<PhiloxCounter>& draws) -> StepPrediction {
    const at::Tensor target = with.target_latent ? model.target_latent(hq) : at::Tensor();
    const auto [z_l, latent] = model.latents(lq);
    const auto chosen = [&](const at::Tensor& video) {
      return choose_frames(video, config.decoded_frames, draws);
    };
    if (!with.video) return {{{latent, {}}, target}, chosen(lq), chosen(hq), {}, z_l};
    const at::Tensor restored = decoder.to_frames(latent);
    const FrameRestorer restore = [&model, &decoder](const at::Tensor& crop) {
      return decoder.to_frames(model.restore_again(crop));
    };
    const auto term = make_loss_term("equivariance", config.loss.equivariance, [=](const auto&) {
      return equivariance_loss(restore, lq, restored, draws);
    });
    const at::Tensor video = decoder.upscale_frames(chosen(restored));
    const LossTerms terms = config.loss.equivariance > 0 ? LossTerms{term} : LossTerms{};
    return {{{latent, video}, target}, chosen(lq), chosen(hq), terms, z_l};
  };
}

}  // namespace

std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config,
                                                     c10::Device device) {
  const model::ModelFolder start = config.start.empty()
                                       ? model::ModelFolder::without_files("realesrgan")
                                       : catalogue::model_at(config.start);
  if (config.pretrain != Pretraining::off) {
    return make_pretrained_part(config.pretrain, start,
                                {device, precision_from(config.precision, device)},
                                config.latent_noise);
  }
  if (config.needs_framewise_decoder()) require_framewise_decoder(config, start);
  if (config.loss.projected_target) {
    return make_upscaler(config, start, device, LatentTarget::projector);
  }
  return make_upscaler(config, start, device,
                       config.needs_target_latent() ? LatentTarget::encoder : LatentTarget::none);
}

std::unique_ptr<TrainableModel> load_start_model(const TrainConfig& config, c10::Device device) {
  const model::ModelFolder start = catalogue::model_at(config.start);
  ModelRecipe own;
  own.network = config.network;
  own.precision = config.precision;
  own.parts = config.parts;
  own.loads_ema = true;
  own.head_map = !own.network && read_model_description(start).head_map ? "start" : "all_global";
  // The encoder adds the latents to the validation images.
  return make_upscaler(own, start, device,
                       config.needs_encoder() ? LatentTarget::encoder : LatentTarget::none);
}

ForwardPass forward_pass_of(TrainableModel& model, const TrainConfig& config, bool critic_only) {
  PassResults with{!config.is_latent_only(), config.needs_target_latent()};
  if (critic_only) {
    with.video = config.loss.adversarial > 0 || config.custom_losses_need_video();
    with.target_latent = with.target_latent && config.supplied.losses;
  }
  if (auto* oasis = dynamic_cast<TrainableOasis*>(&model)) {
    const bool is_framewise = config.needs_framewise_decoder() && !config.is_latent_only();
    return is_framewise ? framewise_pass(*oasis, config, with) : oasis_pass(*oasis, with);
  }
  return [&model, with](const at::Tensor& lq, const at::Tensor& hq, const at::Tensor& condition,
                        const auto&) {
    StepPrediction step{model.predict_for_loss(lq, hq, condition, with.target_latent), lq, hq};
    if (!with.target_latent) return step;
    const at::Tensor &latent = step.output.latent, &target = step.target_latent;
    if (latent.defined() && target.defined()) return step;
    throw Error(ExitCode::usage,
                "loss.latent and ExtensionNeeds::target_latent need a model whose "
                "predict_for_loss returns a latent and its target: override it, or turn both off");
  };
}

Velocity velocity_of(const TrainableModel& model) {
  return [&model](const at::Tensor& latent, const at::Tensor& timesteps) {
    const auto* oasis = dynamic_cast<const TrainableOasis*>(&model);
    if (oasis != nullptr) return oasis->velocity(latent, timesteps);
    throw Error(ExitCode::usage,
                "LossInputs::velocity is not available with pretrain, network or a custom model");
  };
}

}  // namespace oasis::train
