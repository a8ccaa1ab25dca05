#include "oasis/train/training_network.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "catalogue/saved_runs.h"
#include "convert/save_network.h"
#include "model/oasis/network.h"
#include "model/user_code.h"
#include "oasis/core/error.h"
#include "train/ridge.h"

namespace oasis::train {
namespace {

model::Network load_for_training(const model::ModelFolder& source,
                                 const model::LoadOptions& options) {
  warn_of_edited_adapter(source, options.device, model::WeightsChoice::raw);
  return model::Network::load(source, options, model::WeightsChoice::raw);
}

}  // namespace

TrainingNetwork::TrainingNetwork(const std::filesystem::path& folder,
                                 const model::LoadOptions& options)
    : TrainingNetwork(catalogue::folder_at(folder), options) {}

TrainingNetwork::TrainingNetwork(const model::ModelFolder& source,
                                 const model::LoadOptions& options)
    : Network(load_for_training(source, options)),
      source_(std::make_shared<model::ModelFolder>(source)),
      options_(options) {
  if (about.head_map) dit->set_head_patterns(about.head_map->layers, about.window);
}

const model::Encoder& TrainingNetwork::loaded_encoder() {
  if (!encoder) encoder = model::load_encoder(*source_, about, options_);
  return *encoder;
}

at::Tensor TrainingNetwork::encode(const at::Tensor& hq) {
  if (hq.dim() != 5 || hq.numel() == 0 || hq.size(1) != 3 || hq.size(2) % 4 != 1 ||
      hq.size(3) % 16 != 0 || hq.size(4) % 16 != 0) {
    throw Error(
        fmt::format("the encoder takes [B, 3, 4n+1, H, W] with H and W multiples of 16, not [{}]",
                    fmt::join(hq.sizes(), ", ")));
  }
  const at::NoGradGuard no_grad;
  return loaded_encoder().encode_streamed(hq.to(prompt.options()));
}

double TrainingNetwork::fit_projector(const std::vector<at::Tensor>& lq_clips) {
  const at::NoGradGuard no_grad;
  RidgeRegression regression;
  for (const at::Tensor& lq : lq_clips) {
    add_projector_clip(regression, about, loaded_encoder(), lq.to(prompt.options()));
  }
  const RidgeFit fit = regression.solve(projector_penalty(about));
  projector->named_parameters()["proj.weight"].copy_(fit.weight);
  projector->named_parameters()["proj.bias"].copy_(fit.bias);
  about.encodes_lq = false;
  return fit.all.r2;
}

void TrainingNetwork::set_head_map(const nn::HeadMap& map) {
  dit->set_head_patterns(map.layers, map.window);
  about.head_map = map;
  about.window = map.window;
}

void TrainingNetwork::set_timestep(double timestep, double sigma) {
  if (!(timestep >= 0 && timestep <= 1000 && sigma >= 0 && sigma <= 1)) {
    throw Error(ExitCode::usage,
                fmt::format("the timestep must be from 0 to 1000 and sigma from 0 to 1, not {} "
                            "and {}",
                            timestep, sigma));
  }
  about.timestep = timestep;
  about.sigma = sigma;
}

void TrainingNetwork::save(const std::filesystem::path& out) const {
  convert::save_network(*this, *source_, out, /*as_trained=*/true);
}

}  // namespace oasis::train
