// oasis-train with distribution matching distillation (DMD; Yin et al., arXiv 2311.18828).
// README.md explains the losses and shows how to run it.
#include <ATen/ATen.h>
#include <oasis/cli/train.h>
#include <oasis/model/network.h>

namespace {

namespace train = oasis::train;
using oasis::model::Network;

struct Settings {
  std::string teacher;  // the folder of a diffusion model with the student's latent space
  double dmd_weight = 0, flow_weight = 0;
};

// Reshapes one value per sample so that it broadcasts over latents [B, C, T, H, W].
at::Tensor per_sample(const at::Tensor& values, const at::Tensor& latent) {
  return values.view({-1, 1, 1, 1, 1}).to(latent.device());
}

// Flow matching: on the line from the target to z_L, the student's velocity should be constant.
at::Tensor flow_loss(const train::LossInputs& in) {
  constexpr double sigma = 0.799;  // where z_L lies, as in the student's model.yaml
  const at::Tensor velocity = (in.lq_latent.detach() - in.target_latent) / sigma;
  const at::Tensor time = sigma * at::rand({velocity.size(0)});
  const at::Tensor between = in.target_latent + per_sample(time, velocity) * velocity;
  return at::mse_loss(in.velocity(between, 1000 * time), velocity);
}

class DistributionMatching : public train::LossTerm {
 public:
  DistributionMatching(const Settings& settings, c10::Device device)
      : settings_(settings),
        teacher_(Network::load(settings.teacher, {.device = device})),
        critic_(Network::load(settings.teacher, {.device = device})) {
    for (const auto& item : critic_.dit->named_parameters()) {
      trained_.emplace_back("critic." + item.key(), item.value().requires_grad_());
    }
  }

  oasis::nn::NamedTensors trained() const override { return trained_; }

  std::vector<train::LossValue> forward(const train::LossInputs& in) const override {
    const at::Tensor z = in.latent.detach(), noise = at::randn_like(z);
    const at::Tensor time = 0.02 + 0.96 * at::rand({z.size(0)}), sigma = per_sample(time, z);
    const at::Tensor noisy = (1 - sigma) * z + sigma * noise;

    // In every step, the critic learns to denoise the student's outputs.
    const at::Tensor fake = critic_.dit->forward_per_sample(noisy, 1000 * time, critic_.prompt);
    const train::LossValue critic{
        .name = "critic", .value = at::mse_loss(fake, noise - z), .auxiliary = true};
    if (!in.updates_model) return {critic};

    // The student moves away from the critic's denoised latent, and towards the teacher's.
    const at::Tensor real = teacher_.dit->forward_per_sample(noisy, 1000 * time, teacher_.prompt);
    const at::Tensor z_real = noisy - sigma * real, z_fake = noisy - sigma * fake.detach();
    const at::Tensor scale = (z - z_real).abs().mean({1, 2, 3, 4}, /*keepdim=*/true);
    const at::Tensor dmd = 0.5 * at::mse_loss(in.latent, z + (z_real - z_fake) / scale);
    return {
        critic, {"dmd", dmd, settings_.dmd_weight}, {"flow", flow_loss(in), settings_.flow_weight}};
  }

 private:
  Settings settings_;
  Network teacher_, critic_;
  oasis::nn::NamedTensors trained_;
};

std::int64_t count_dit_parameters(const std::string& folder) {
  std::int64_t count = 0;
  for (const at::Tensor& tensor : Network::load(folder).dit->parameters()) count += tensor.numel();
  return count;
}

}  // namespace

int main(int argc, char** argv) {
  Settings settings;
  train::Extensions extensions;
  extensions.configure = [&settings](const train::CustomSettings& custom) {
    settings = {.teacher = custom.text("teacher"),
                .dmd_weight = custom.number("dmd_weight"),
                .flow_weight = custom.number("flow_weight")};
    const std::int64_t parameters = count_dit_parameters(settings.teacher);
    return train::ExtensionNeeds{.frames = false,
                                 .trained_parameters = parameters,
                                 .frozen_bytes = 4 * parameters,
                                 .activation_bytes = 1'000'000 * custom.integer("critic_mb"),
                                 .velocity_calls = 1};
  };
  extensions.losses = [&settings](c10::Device device) {
    return train::LossTerms{std::make_shared<DistributionMatching>(settings, device)};
  };
  return oasis::cli::train_main(argc, argv, extensions);
}
