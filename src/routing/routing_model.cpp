#include "routing/routing_model.h"

#include <ATen/ATen.h>
#include <c10/util/ScopeExit.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/utils.h>

#include <memory>
#include <vector>

#include "catalogue/saved_runs.h"
#include "core/interrupt.h"
#include "model/model_files.h"
#include "model/oasis/model_description.h"
#include "model/user_code.h"
#include "oasis/core/error.h"
#include "routing/output_score.h"
#include "routing/router.h"

namespace oasis::routing {
namespace {

/// Tokens of a latent `[B, C, T, H, W]`.
TokenGrid grid_of(const at::Tensor& z) { return {z.size(2), z.size(3) / 2, z.size(4) / 2}; }

model::Network load_for_routing(const std::filesystem::path& path,
                                const RoutingModelOptions& options) {
  check_score_options(options.scores);
  const model::ModelFolder folder = catalogue::folder_at(path);
  const bool encodes = starts_from_encoder(folder, options.on_base);  // before gigabytes are read
  model::Network network = model::Network::load(
      folder, {options.device, options.precision},
      options.on_base ? model::WeightsChoice::raw : model::WeightsChoice::averaged,
      /*with_decoder=*/false);
  if (options.timestep) network.about.timestep = *options.timestep;
  if (encodes && options.on_base) {
    network.about.encodes_lq = true;
    network.encoder = model::load_encoder(folder, network.about, {options.device});
  }
  return network;
}

}  // namespace

bool starts_from_encoder(const model::ModelFolder& folder, bool on_base) {
  if (model::read_model_description(folder).encodes_lq) return true;
  if (!on_base) return false;
  if (has_file(folder, "vae_encoder.safetensors")) return true;
  if (model::projector_is_fit(folder)) return false;
  throw Error(ExitCode::usage,
              fmt::format("--on-base: {} has no vae_encoder.safetensors and a projector that is "
                          "neither initialised nor trained: add the encoder (oasis-convert wan "
                          "--vae) or initialise the projector first",
                          folder.path.string()));
}

RoutingModel::RoutingModel(const std::filesystem::path& folder, const RoutingModelOptions& options)
    : options_(options), network_(load_for_routing(folder, options)) {
  const torch::NoGradGuard no_grad;
  network_.fold_conditioning();
}

at::Tensor RoutingModel::latent(const at::Tensor& lq) const {
  return network_.project(lq.to(options_.device, at::kFloat));
}

at::Tensor RoutingModel::observe(const at::Tensor& latent, const OfLayer& of_layer) const {
  std::vector<at::Tensor> layers;
  network_.dit->set_attention_observer([&](std::int64_t, const at::Tensor& q, const at::Tensor& k) {
    layers.push_back(of_layer(q, k)[0].cpu());
  });
  network_.restore(latent);
  network_.dit->set_attention_observer({});
  return at::stack(layers);
}

at::Tensor RoutingModel::score(const at::Tensor& lq, Score wanted) const {
  const torch::NoGradGuard no_grad;
  const at::Tensor z = latent(lq);
  const TokenGrid grid = grid_of(z);
  const auto sums = [&](const at::Tensor& q, const at::Tensor& k) {
    return score_sums(q, k, grid, options_.scores);
  };
  const at::Tensor scores = wanted == Score::output
                                ? output_scores(network_, z, grid, options_.scores).unsqueeze(2)
                                : observe(z, sums) / grid.count();
  if (!scores.isfinite().all().item<bool>()) {
    throw Error("a head's score is not finite: " + model::advice_on_hooks() +
                "check the weights, or try --precision fp32");
  }
  return scores;
}

at::Tensor RoutingModel::velocity_changes(const at::Tensor& lq,
                                          const std::vector<nn::HeadPatterns>& maps) const {
  const torch::NoGradGuard no_grad;
  model::WanDit& dit = *network_.dit;
  const auto global = nn::all_global(dit.config().layers, dit.config().num_heads).layers;
  const auto reset =
      c10::make_scope_exit([&] { dit.set_head_patterns(global, options_.scores.window); });
  const at::Tensor z = latent(lq), dense = dit.forward_folded(z).to(at::kDouble);
  std::vector<at::Tensor> squares = {dense.square().sum()};
  for (const nn::HeadPatterns& map : maps) {
    throw_if_interrupted();
    dit.set_head_patterns(map, options_.scores.window);
    squares.push_back((dit.forward_folded(z) - dense).square().sum());
  }
  return at::stack(squares).cpu();
}

AssignmentProblem RoutingModel::problem(const std::vector<at::Tensor>& clips,
                                        Score divergence) const {
  if (clips.empty()) throw Error(ExitCode::usage, "routing needs at least one clip");
  std::vector<at::Tensor> scores;
  std::vector<TokenGrid> grids;
  for (const at::Tensor& lq : clips) {
    if (lq.dim() != 5 || lq.size(0) != 1) {
      throw Error(ExitCode::usage, fmt::format("routing takes clips [1, 3, 4n+1, h, w], not [{}]",
                                               fmt::join(lq.sizes(), ", ")));
    }
    scores.push_back(routing::select(score(lq, divergence), divergence));
    grids.push_back({lq.size(2) / 4 + 1, lq.size(3) / 4, lq.size(4) / 4});
  }
  warn_of_misjudged_patterns(options_.scores, divergence, grids);
  return {options_.scores.patterns, at::stack(scores).mean(0),
          pattern_costs(options_.scores, grids)};
}

at::Tensor RoutingModel::attention_maps(const at::Tensor& lq, std::int64_t side) const {
  const torch::NoGradGuard no_grad;
  return observe(latent(lq), [&](const at::Tensor& q, const at::Tensor& k) {
    return pooled_attention(q, k, side);
  });
}

at::Tensor RoutingModel::query_attention(const at::Tensor& lq) const {
  const torch::NoGradGuard no_grad;
  const at::Tensor z = latent(lq);
  const TokenGrid grid = grid_of(z);
  const auto middle = (grid.frames / 2 * grid.rows + grid.rows / 2) * grid.cols + grid.cols / 2;
  return observe(z, [&](const at::Tensor& q,
                        const at::Tensor& k) { return routing::query_attention(q, k, middle); })
      .unflatten(-1, {grid.frames, grid.rows, grid.cols});
}

}  // namespace oasis::routing
