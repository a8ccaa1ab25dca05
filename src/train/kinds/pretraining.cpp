// Pretrains the autoencoder, the decoder or the DiT of a base model on HQ clips alone. The result
// is a copy of the start model with that part's new weights, marked as not yet trained to upscale.
#include <ATen/ATen.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "config/read_value.h"
#include "core/files/home_path.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/initialise_model.h"
#include "model/oasis/network.h"
#include "oasis/core/error.h"
#include "train/kinds/run_kind.h"

namespace oasis::train {
namespace {

/// Returns Gaussian noise in the shape of `latent`. It is drawn on the CPU, so that it is the same
/// on every device.
at::Tensor noise_like(const at::Tensor& latent) {
  return at::randn(latent.sizes()).to(latent.device(), /*non_blocking=*/true);
}

/// The base class of the pretraining tasks, each of which trains some of a model's weight files. A
/// parameter's name starts with its file's name, as in "dit.NAME" or "decoder.NAME".
class PretrainedBase : public TrainableModel {
 public:
  PretrainedBase(const model::ModelFolder& folder, const model::LoadOptions& options)
      : folder_(folder),
        network_(model::Network::load(folder, options, model::WeightsChoice::raw)) {
    network_.encoder = model::load_encoder(folder, network_.about, options);
  }

  Output forward(const at::Tensor& /*lq*/, const at::Tensor& /*condition*/) override {
    throw Error(ExitCode::usage, "a base model cannot upscale: train stage 1 from it first");
  }

  std::string origin() const override { return network_.about.name; }

  checkpoint::StateDict unrounded() const override {
    checkpoint::StateDict values;
    for (const std::string& file : files_) {
      for (const auto& [name, tensor] : stored(file)) {
        values.emplace(fmt::format("{}.{}", file, name), tensor);
      }
    }
    return values;
  }

  void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override {
    model::ModelDescription about = network_.about;
    std::filesystem::create_directories(folder);
    model::copy_fixed_weights(folder_, folder);
    const auto precision = precision_from(about.precision, at::kCPU);
    for (const std::string file : {"dit", "decoder", "vae_encoder"}) {
      checkpoint::StateDict weights =
          checkpoint::below_prefix(ema.empty() ? master : ema, file + ".");
      if (weights.empty()) weights = stored(file);
      for (auto& [name, tensor] : weights) tensor = tensor.to(precision);
      checkpoint::write_safetensors(model::raw_weights_file(folder, file), weights);
    }
    // Reset the LQ projector and the heads' attention patterns, which were fitted to the old
    // weights.
    model::initialise_projector(folder, about, /*seed=*/0);
    about.head_map.reset();
    about.trained = false;
    about.provenance = provenance;
    about.origin = {};
    model::write_model_description(folder, about);
  }

 protected:
  const model::Network& network() const { return network_; }

  void train_file(const std::string& file, const nn::NamedTensors& parameters) {
    files_.push_back(file);
    for (const auto& [name, tensor] : parameters) {
      trained_.emplace_back(fmt::format("{}.{}", file, name), tensor.set_requires_grad(true));
    }
  }

 private:
  checkpoint::StateDict stored(const std::string& file) const {
    return read_weights(folder_, file + ".safetensors");
  }

  model::ModelFolder folder_;
  model::Network network_;
  std::vector<std::string> files_;
};

/// Trains the encoder and decoder to reconstruct HQ clips. The latent loss keeps the latent near
/// that of the untrained encoder. Noise is added to the latent, so that the decoder does not rely
/// on details too fine for a DiT to reproduce.
class PretrainedAutoencoder final : public PretrainedBase {
 public:
  PretrainedAutoencoder(const model::ModelFolder& folder, const model::LoadOptions& options,
                        double noise)
      : PretrainedBase(folder, options), noise_(noise) {
    train_file("vae_encoder", network().encoder->parameters());
    train_file("decoder", network().decoder->parameters());
  }

  Prediction predict_for_loss(const at::Tensor& /*lq*/, const at::Tensor& hq,
                              const at::Tensor& /*condition*/, bool with_latent) override {
    const at::Tensor latent = network().encoder->encode(hq);
    const at::Tensor video =
        network().decoder->decode(latent + noise_ * noise_like(latent), {}, {});
    return {{latent, video},
            with_latent ? network().about.decoder->untrained_latent(hq) : at::Tensor()};
  }

 private:
  double noise_;
};

/// Trains the decoder to reconstruct HQ clips from the frozen encoder's latents plus noise. The
/// noise keeps the decoder from sharpening a DiT's errors at token borders into a visible grid. Its
/// level is fixed, or the decoder would learn to estimate it and treat the DiT's smooth output as
/// free of errors.
class PretrainedDecoder final : public PretrainedBase {
 public:
  PretrainedDecoder(const model::ModelFolder& folder, const model::LoadOptions& options,
                    double noise)
      : PretrainedBase(folder, options), noise_(noise) {
    train_file("decoder", network().decoder->parameters());
  }

  Prediction predict_for_loss(const at::Tensor& /*lq*/, const at::Tensor& hq,
                              const at::Tensor& /*condition*/, bool /*with_latent*/) override {
    const at::Tensor latent = network().encoder->encode_streamed(hq);
    const at::Tensor noisy = latent + noise_ * noise_like(latent);
    return {{noisy, network().decoder->decode(noisy, {}, {})}, {}};
  }

 private:
  double noise_;
};

/// Trains the DiT by flow matching, as Wan2.1 was trained. The input is (1 - sigma) * z + sigma *
/// noise, with a logit-normal sigma for each sample, and the target is the velocity noise - z. All
/// heads use global attention.
class PretrainedDit final : public PretrainedBase {
 public:
  PretrainedDit(const model::ModelFolder& folder, const model::LoadOptions& options)
      : PretrainedBase(folder, options) {
    train_file("dit", model::frozen_parameters(*network().dit));
  }

  Prediction predict_for_loss(const at::Tensor& /*lq*/, const at::Tensor& hq,
                              const at::Tensor& /*condition*/, bool /*with_latent*/) override {
    constexpr double timesteps = 1000;
    const at::Tensor latent = network().encoder->encode_streamed(hq).to(at::kFloat);
    const at::Tensor noise = noise_like(latent);
    const at::Tensor sigma = at::randn({latent.size(0)}).sigmoid();
    const at::Tensor noisy =
        latent.lerp(noise, sigma.view({-1, 1, 1, 1, 1}).to(latent.device(), /*non_blocking=*/true));
    const at::Tensor velocity =
        network().dit->forward_per_sample(noisy, timesteps * sigma, network().prompt);
    return {{velocity, {}}, noise - latent};
  }
};

class PretrainingRun final : public RunKind {
 public:
  explicit PretrainingRun(Pretraining part) : part_(part) {}

  void read_model(const config::ConfigNode& root, TrainConfig& config) override {
    config.stated_start = read_result_path(root, "start");
  }

  void read_loss(const config::ConfigNode& node, LossConfig& loss) override {
    read_latent_losses(node, loss);
  }

  void read_rest(const config::ConfigNode& root, TrainConfig& config) override {
    require_latent_frames(root, config);
    if (!config.data.validation.empty()) {
      root.fail("data.validation",
                "pretrain does not upscale, so it cannot be validated: remove data.validation");
    }
    if (config.evaluation) {
      root.fail("evaluation",
                "pretrain does not upscale, so it cannot be scored: remove evaluation");
    }
    if (config.loss.equivariance > 0) {
      root.fail("loss.equivariance",
                "pretrain does not restore LQ frames: remove loss.equivariance");
    }
    if (config.loss.projected_target) {
      root.fail("loss.latent_target",
                "pretrain does not use the projector: remove loss.latent_target");
    }
    if (part_ == Pretraining::decoder && config.loss.latent > 0) {
      root.fail("loss.latent",
                "pretrain: decoder does not change the latent: set loss.latent to off");
    }
    if (part_ == Pretraining::dit && config.loss.needs_video()) {
      root.fail("loss",
                "pretrain: dit decodes no frames, and loss.latent weights its flow matching loss: "
                "set pixel, gradient, frame_difference, lpips, dists, adversarial and warp to off");
    }
    if (part_ != Pretraining::dit) read(root, "latent_noise", latent_noise_, 0, 10);
    if (part_ == Pretraining::autoencoder) refuse_muon(root, config);
  }

  void read_start(const config::ConfigNode& /*root*/, TrainConfig& config) override {
    if (!start_has_adapter(config)) return;
    model::refuse_adapter(catalogue::folder_at(config.start), "pretraining");
  }

  void explain_missing_start(const TrainConfig& config, MissingFile& start) const override {
    start.command = "oasis-convert init --size mini " + as_typed(config.start.string());
  }

  ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                             const Extensions& /*extensions*/) const override {
    const model::LoadOptions options{device, precision_from(config.precision, device)};
    return with_plain_passes(load_part(catalogue::model_at(config.start), options), config);
  }

  // The result cannot upscale yet.
  void explain_use(const TrainConfig& /*config*/, const std::string& /*model*/) const override {}

 private:
  std::unique_ptr<TrainableModel> load_part(const model::ModelFolder& folder,
                                            const model::LoadOptions& options) const {
    if (part_ == Pretraining::dit) return std::make_unique<PretrainedDit>(folder, options);
    const auto decoder = model::read_model_description(folder).decoder;
    if (!decoder->is_pretrainable()) {
      throw Error(ExitCode::usage,
                  fmt::format("{}: pretrain cannot train a {} decoder; create a base "
                              "with oasis-convert init --size mini",
                              folder.path.string(), decoder->kind()));
    }
    if (part_ == Pretraining::decoder) {
      return std::make_unique<PretrainedDecoder>(folder, options, latent_noise_);
    }
    return std::make_unique<PretrainedAutoencoder>(folder, options, latent_noise_);
  }

  Pretraining part_;
  /// The standard deviation of the noise on the latents that the decoder reads.
  double latent_noise_ = part_ == Pretraining::decoder ? 0.25 : 0.03;
};

}  // namespace

std::shared_ptr<RunKind> pretraining_run(Pretraining part) {
  return std::make_shared<PretrainingRun>(part);
}

}  // namespace oasis::train
