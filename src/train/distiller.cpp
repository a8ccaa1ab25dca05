#include "train/distiller.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <torch/utils.h>

#include "catalogue/saved_runs.h"
#include "oasis/core/error.h"

namespace oasis::train {

Distiller::Distiller(const DistilConfig& config, const model::ModelDescription& student,
                     c10::Device device, c10::ScalarType precision)
    : share_(config.share) {
  const model::ModelFolder teacher = catalogue::folder_at(config.teacher);
  const auto about = model::read_model_description(teacher);
  model::check_files(teacher);
  const model::WanVaeConfig &theirs = about.vae, &ours = student.vae;
  if (theirs.z_dim != ours.z_dim || theirs.latents_mean != ours.latents_mean ||
      theirs.latents_std != ours.latents_std) {
    throw Error(ExitCode::usage, fmt::format("distil.teacher: {} has a different latent space than "
                                             "the start model (see latent in their model.yaml)",
                                             config.teacher.string()));
  }
  encoder_ = model::load_encoder(teacher, about, {device, precision});
  if (share_ == 0) return;
  if (!about.decoder->is_vae()) {
    throw Error(ExitCode::usage,
                fmt::format("distil.teacher: the decoder of {} is not a Wan decoder; set "
                            "distil.share to 0 to train on HQ alone, or choose another folder",
                            config.teacher.string()));
  }
  decoder_ = model::load_decoder(teacher, about, {device, precision}, model::WeightsChoice::raw);
}

std::pair<at::Tensor, at::Tensor> Distiller::teach(const at::Tensor& hq) const {
  const torch::NoGradGuard no_grad;
  const at::Tensor latent = encoder_->encode_streamed(hq);
  if (!decoder_) return {latent, {}};
  return {latent, decoder_->decode_streamed(latent, {}).clamp(-1, 1)};
}

StepPrediction Distiller::predict(const TrainableModel& student, const MicroBatch& batch) const {
  const auto [latent, frames] = teach(batch.hq);
  // Gradients stay on in a step of the critic alone, since the decoder rounds differently without.
  const at::AutoGradMode gradients(true);
  StepPrediction pass{{{latent, student.decode_latent(latent, batch.lq)}, {}}, batch.lq, {}};
  if (share_ < 1) pass.targets.push_back({batch.hq, 1 - share_});
  if (share_ > 0) pass.targets.push_back({frames, share_, "teacher_"});
  return pass;
}

}  // namespace oasis::train
