// Trains a light decoder on the Wan VAE's own latents. The frozen encoder of a teacher encodes HQ,
// and the student's frames are compared with HQ and with the frames of the teacher's decoder. The
// projector and the DiT take no part.
#include <ATen/ATen.h>
#include <fmt/format.h>

#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "config/read_value.h"
#include "core/files/home_path.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/network.h"
#include "oasis/core/error.h"
#include "train/kinds/oasis.h"

namespace oasis::train {
namespace {

struct TeacherVae {
  std::unique_ptr<model::Encoder> encoder;
  std::unique_ptr<model::Decoder> decoder;  ///< null if only HQ is a target
};

StepPrediction distillation_pass(const TeacherVae& teacher, double share,
                                 const TrainableModel& student, const MicroBatch& batch) {
  const at::NoGradGuard teacher_is_frozen;
  const at::Tensor latent = teacher.encoder->encode_streamed(batch.hq);
  StepPrediction pass{{{latent, {}}, {}}, batch.lq, {}};
  if (share < 1) pass.targets.push_back({batch.hq, 1 - share});
  if (share > 0) {
    const at::Tensor frames = teacher.decoder->decode_streamed(latent, {}).clamp(-1, 1);
    pass.targets.push_back({frames, share, "teacher_"});
  }
  // Gradients stay on in a step of the critic alone, since the decoder rounds differently without.
  const at::AutoGradMode gradients(true);
  pass.output.video = student.decode_latent(latent, batch.lq);
  return pass;
}

class DecoderDistillationRun final : public OasisRun {
 public:
  void read_rest(const config::ConfigNode& root, TrainConfig& config) override {
    OasisRun::read_rest(root, config);
    const config::ConfigNode node = root.child("distil");
    teacher_ = read_result_path(node, "teacher");
    read(node, "share", share_, 0, 1);
    node.reject_unknown();
    if (config.parts != TrainedParts::decoder) {
      root.fail("distil", "distil trains only the decoder: it needs train.parts: decoder");
    }
    if (config.loss.latent > 0) {
      root.fail("distil", "distil decodes the target latent directly: it needs loss.latent: off");
    }
    if (needs_framewise_decoder(config)) {
      root.fail("distil", "distil cannot go with train.decoded_frames or loss.equivariance");
    }
  }

  StartModel find_model(const config::ConfigNode& root, TrainConfig& config,
                        Missing& missing) override {
    if (const auto found = catalogue::locate_model(teacher_).path; !found.empty()) teacher_ = found;
    if (!has_wan_encoder(teacher_)) {
      missing.push_back({teacher_, "distil.teacher: a model with the Wan encoder",
                         "oasis-convert wan " + as_typed(teacher_), kWanEntries});
    }
    return OasisRun::find_model(root, config, missing);
  }

  ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                             const Extensions& extensions) const override {
    ModelInTraining made = OasisRun::make_model(config, device, extensions);
    const auto teacher = std::make_shared<const TeacherVae>(load_teacher(
        describe_start(config).vae, {device, precision_from(config.precision, device)}));
    made.pass = [teacher, share = share_, &student = *made.model](const MicroBatch& batch) {
      return distillation_pass(*teacher, share, student, batch);
    };
    made.critic_pass = made.pass;
    made.gain = GainSource::none;
    return made;
  }

 private:
  TeacherVae load_teacher(const model::WanVaeConfig& ours,
                          const model::LoadOptions& options) const {
    const model::ModelFolder folder = catalogue::folder_at(teacher_);
    const auto about = model::read_model_description(folder);
    model::check_files(folder);
    const model::WanVaeConfig& theirs = about.vae;
    if (theirs.z_dim != ours.z_dim || theirs.latents_mean != ours.latents_mean ||
        theirs.latents_std != ours.latents_std) {
      throw Error(ExitCode::usage,
                  fmt::format("distil.teacher: {} has a different latent space than "
                              "the start model (see latent in their model.yaml)",
                              teacher_.string()));
    }
    if (share_ > 0 && !about.decoder->is_vae()) {
      throw Error(ExitCode::usage,
                  fmt::format("distil.teacher: the decoder of {} is not a Wan decoder; set "
                              "distil.share to 0 to train on HQ alone, or choose another folder",
                              teacher_.string()));
    }
    TeacherVae teacher{model::load_encoder(folder, about, options), nullptr};
    if (share_ == 0) return teacher;
    teacher.decoder = model::load_decoder(folder, about, options, model::WeightsChoice::raw);
    return teacher;
  }

  std::filesystem::path teacher_;  ///< a model folder with `vae_encoder.safetensors`
  double share_ = 0.5;  ///< the weight of the teacher's frames as a target; HQ has the rest
};

}  // namespace

std::shared_ptr<RunKind> decoder_distillation_run() {
  return std::make_shared<DecoderDistillationRun>();
}

}  // namespace oasis::train
