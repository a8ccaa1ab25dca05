#include "train/models/trainable_model.h"

#include <fmt/format.h>

#include "catalogue/saved_runs.h"
#include "core/precision.h"
#include "model/custom/base_models.h"
#include "model/oasis/model_description.h"
#include "model/oasis/network_loads.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "train/distiller.h"
#include "train/extensions.h"
#include "train/framewise_step.h"
#include "train/models/custom_upscaler.h"
#include "train/models/pretraining.h"
#include "trainable/trainable_compact.h"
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

using PassResults = TrainableOasis::PassResults;

PassResults results_needed(const TrainConfig& config, bool critic_only) {
  if (!critic_only) return {!config.is_latent_only(), config.needs_target_latent()};
  return {config.loss.adversarial > 0 || config.custom_losses_need_video(),
          config.needs_target_latent() && config.supplied.losses};
}

/// The pass for `train.decoded_frames` and `loss.equivariance`.
ForwardPass framewise_pass(TrainableOasis& model, const TrainConfig& config, PassResults with) {
  return [&model, &config, with,
          &decoder = model.framewise_decoder()](const MicroBatch& batch) -> StepPrediction {
    const at::Tensor &lq = batch.lq, &hq = batch.hq;
    const std::vector<PhiloxCounter>& draws = batch.model_draws;
    const auto [undecoded, z_l] = model.training_pass(lq, hq, {}, {false, with.target_latent});
    const at::Tensor &latent = undecoded.output.latent, &target = undecoded.target_latent;
    const auto chosen = [&](const at::Tensor& video) {
      return choose_frames(video, config.decoded_frames, draws);
    };
    if (!with.video) return {undecoded, chosen(lq), {{chosen(hq)}}, {}, z_l};
    const at::Tensor restored = decoder.to_frames(latent);
    const FrameRestorer restore = [&model, &decoder](const at::Tensor& crop) {
      return decoder.to_frames(model.restore(crop));
    };
    const auto term = make_loss_term("equivariance", config.loss.equivariance, [=](const auto&) {
      return equivariance_loss(restore, lq, restored, draws);
    });
    const at::Tensor video = decoder.upscale_frames(chosen(restored));
    const LossTerms terms = config.loss.equivariance > 0 ? LossTerms{term} : LossTerms{};
    return {{{latent, video}, target}, chosen(lq), {{chosen(hq)}}, terms, z_l};
  };
}

ForwardPass pass_of(TrainableOasis& model, const TrainConfig& config, PassResults with) {
  if (config.needs_framewise_decoder() && !config.is_latent_only()) {
    return framewise_pass(model, config, with);
  }
  return [&model, with](const MicroBatch& batch) {
    const auto [prediction, z_l] = model.training_pass(batch.lq, batch.hq, batch.condition, with);
    return StepPrediction{prediction, batch.lq, {{batch.hq}}, {}, z_l};
  };
}

ForwardPass pass_of(TrainableModel& model, const TrainConfig& /*config*/, PassResults with) {
  return [&model, with](const MicroBatch& batch) {
    // A custom model may change its inputs in place, so it gets copies.
    const TrainableModel::Prediction prediction = model.predict_for_loss(
        batch.lq.clone(), batch.hq.clone(), batch.condition, with.target_latent);
    StepPrediction step{prediction, batch.lq, {{batch.hq}}};
    if (!with.target_latent) return step;
    const at::Tensor &latent = step.output.latent, &target = step.target_latent;
    if (latent.defined() && target.defined()) return step;
    throw Error(ExitCode::usage,
                "loss.latent and ExtensionNeeds::target_latent need a model whose "
                "predict_for_loss returns a latent and its target: override it, or turn both off");
  };
}

at::Tensor no_velocity(const at::Tensor& /*latent*/, const at::Tensor& /*timesteps*/) {
  throw Error(ExitCode::usage,
              "LossInputs::velocity is not available with pretrain, network or a custom model");
}

template <typename Model>
ModelInTraining with_passes(std::unique_ptr<Model> owner, const TrainConfig& config,
                            const Velocity& velocity = no_velocity) {
  Model& model = *owner;
  return {std::move(owner), pass_of(model, config, results_needed(config, /*critic_only=*/false)),
          pass_of(model, config, results_needed(config, /*critic_only=*/true)), velocity};
}

ModelInTraining with_distillation(std::unique_ptr<TrainableOasis> student,
                                  const DistilConfig& config, const model::LoadOptions& options,
                                  const Velocity& velocity) {
  const auto distiller = std::make_shared<const Distiller>(config, student->about(), options.device,
                                                           options.precision);
  const ForwardPass pass = [distiller, &model = *student](const MicroBatch& batch) {
    return distiller->predict(model, batch);
  };
  return {std::move(student), pass, pass, velocity, GainSource::none};
}

}  // namespace

ModelInTraining make_trainable_model(const TrainConfig& config, c10::Device device,
                                     const Extensions& extensions) {
  const c10::ScalarType precision = precision_from(config.precision, device);
  if (extensions.model) {
    model::NetworkLoads observed(/*inference=*/false);
    auto made = with_passes(make_custom_model(extensions, config.seed, device, precision), config);
    made.bases = record_bases(observed);
    if (config.evaluation) made.make_upscaler = borrow_as_upscaler(*made.model, observed, device);
    if (const auto& start = config.custom_start) {
      if (start->yaml) model::warn_of_changed_bases(start->yaml->dump(), made.bases, start->path);
      made.start = load_custom_weights(*made.model, *start);
    }
    return made;
  }
  const model::ModelFolder start = config.start.empty()
                                       ? model::ModelFolder::without_files("realesrgan")
                                       : catalogue::model_at(config.start);
  if (config.pretrain != Pretraining::off) {
    return with_passes(
        make_pretrained_part(config.pretrain, start, {device, precision}, config.latent_noise),
        config);
  }
  const model::LoadOptions options{device, precision};
  if (config.network) {
    ModelInTraining made = with_passes(make_compact(config, start, device), config);
    made.make_upscaler = [&network = dynamic_cast<const TrainableCompact&>(*made.model), options] {
      return network.for_inference(network.unrounded(), options);
    };
    return made;
  }
  if (config.needs_framewise_decoder()) require_framewise_decoder(config, start);
  LatentTarget target = config.needs_target_latent() ? LatentTarget::encoder : LatentTarget::none;
  if (config.loss.projected_target) target = LatentTarget::projector;
  auto model = make_oasis(config, start, device, target);
  if (const auto& decoder = *model->about().decoder;
      config.condition_dropout > 0 && !decoder.sees_lq()) {
    throw Error(ExitCode::usage,
                fmt::format("train.condition_dropout needs a decoder conditioned on the LQ frames, "
                            "which the {} decoder of {} is not: remove the key",
                            decoder.kind(), config.start.string()));
  }
  const Velocity velocity = std::bind_front(&TrainableOasis::velocity, model.get());
  const auto round_as_stored = std::bind_front(&TrainableOasis::round_as_stored, model.get());
  const MakeUpscaler make_upscaler = [&trained = *model, options] {
    return model::OasisModel::for_inference(trained.copy_for_inference(options), options);
  };
  ModelInTraining made = config.distil
                             ? with_distillation(std::move(model), *config.distil, options, velocity)
                             : with_passes(std::move(model), config, velocity);
  made.make_upscaler = make_upscaler;
  if (!config.distil) made.gain = GainSource::frames_or_decoded_latent;
  made.round_as_stored = round_as_stored;
  return made;
}

std::unique_ptr<TrainableModel> load_start_model(const TrainConfig& config, c10::Device device) {
  const model::ModelFolder start = catalogue::model_at(config.start);
  if (config.network) return make_compact(config, start, device);
  ModelRecipe own;
  own.precision = config.precision;
  own.parts = config.parts;
  own.loads_ema = true;
  own.head_map = read_model_description(start).head_map ? "start" : "all_global";
  // The encoder adds the latents to the validation images.
  return make_oasis(own, start, device,
                    config.needs_encoder() ? LatentTarget::encoder : LatentTarget::none);
}

}  // namespace oasis::train
