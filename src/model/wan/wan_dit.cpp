#include "model/wan/wan_dit.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/nn/init.h>

#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "checkpoint/state_dict.h"
#include "checkpoint/tensor_file.h"
#include "core/work_stage.h"
#include "model/parameters.h"
#include "model/wan/block_buffer.h"
#include "nn/gather_patches.h"
#include "nn/layers.h"
#include "nn/recompute.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

using Activation = TwoLayerPerceptron::Activation;

const WanDitConfig& valid(const WanDitConfig& config) {
  validate(config);
  return config;
}

}  // namespace

/// What `fold_conditioning` keeps.
struct WanDit::Folded {
  at::Tensor time_embedding;
  std::vector<FoldedBlock> blocks;
};

WanDit::WanDit(const WanDitConfig& config, const at::TensorOptions& options)
    : WanDit(config, options, options) {}

WanDit::WanDit(const WanDitConfig& config, const at::TensorOptions& options,
               const at::TensorOptions& of_blocks)
    : config_(valid(config)),
      compute_dtype_(c10::typeMetaToScalarType(options.dtype())),
      rope_(std::make_shared<nn::RopeCache>(config.head_dim())) {
  const auto d = config.dim;
  const auto group = [this](const char* name) {
    return register_module(name, std::make_shared<torch::nn::Module>());
  };
  const auto patch = group("patch_embedding");
  patch_weight_ =
      patch->register_parameter("weight", at::empty({d, config.in_channels, 1, 2, 2}, options));
  patch_bias_ = patch->register_parameter("bias", at::empty({d}, options));
  text_embedding_ = register_module(
      "text_embedding",
      std::make_shared<TwoLayerPerceptron>(config.text_dim, d, d, Activation::gelu_tanh, options));
  time_embedding_ = register_module(
      "time_embedding",
      std::make_shared<TwoLayerPerceptron>(config.freq_dim, d, d, Activation::silu, options));
  time_projection_ = group("time_projection")->register_module("1", nn::Linear(d, 6 * d, options));
  const auto blocks = group("blocks");
  for (std::int64_t i = 0; i < config.layers; ++i) {
    blocks_.push_back(blocks->register_module(std::to_string(i),
                                              std::make_shared<WanDitBlock>(config, of_blocks)));
  }
  const auto head = group("head");
  head_modulation_ = head->register_parameter("modulation", at::empty({1, 2, d}, options));
  head_ = head->register_module("head", nn::Linear(d, 4 * config.out_channels, options));
}

std::shared_ptr<WanDit> WanDit::with_blocks_in_file(
    const WanDitConfig& config, at::ScalarType dtype,
    std::shared_ptr<const checkpoint::TensorFile> file) {
  const at::TensorOptions options(dtype);
  std::shared_ptr<WanDit> dit(new WanDit(config, options, options.device(at::kMeta)));
  const nn::NamedTensors weights = frozen_parameters(*dit);
  checkpoint::require_fit(weights, file->layout(), file->path());
  for (const auto& [name, weight] : weights) {
    if (weight.is_meta()) continue;
    file->read_into(name, weight);
    checkpoint::require_finite(name, weight, file->path());
  }
  dit->file_ = std::move(file);
  return dit;
}

std::int64_t WanDit::block_buffer_bytes() const {
  return file_ ? BlockBuffer::peak_bytes(*blocks_.front()) : 0;
}

void WanDit::set_head_patterns(const nn::HeadPatterns& patterns,
                               const nn::AttentionWindow& window) {
  if (patterns.size() != blocks_.size()) {
    throw Error(ExitCode::usage, fmt::format("the head map has {} layers, the model {}",
                                             patterns.size(), blocks_.size()));
  }
  for (const auto& row : patterns) {
    if (static_cast<std::int64_t>(row.size()) != config_.num_heads) {
      throw Error(ExitCode::usage, fmt::format("the head map has {} heads in a layer, the model {}",
                                               row.size(), config_.num_heads));
    }
    for (const std::string& name : row) nn::find_pattern(name);  // fail here, not in forward
  }
  nn::check_window(window);
  for (std::size_t i = 0; i < patterns.size(); ++i) blocks_[i]->head_patterns = patterns[i];
  window_ = window;
}

void WanDit::sort_heads() {
  if (file_) return;  // Each block is sorted when it is read.
  for (const auto& block : blocks_) block->self_attn->sort_heads(block->head_patterns);
}

void WanDit::set_attention_observer(
    const std::function<void(std::int64_t, const at::Tensor&, const at::Tensor&)>& observer) {
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    blocks_[i]->self_attn->observer = nullptr;
    if (observer) blocks_[i]->self_attn->observer = std::bind_front(observer, i);
  }
}

void WanDit::set_attention(
    const std::function<at::Tensor(std::int64_t, const at::Tensor&, const at::Tensor&,
                                   const at::Tensor&)>& attend) {
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    blocks_[i]->self_attn->attend = std::bind_front(attend, i);
  }
}

at::ScalarType WanDit::stream_dtype() const {
  return compute_dtype_ == at::kDouble ? at::kDouble : at::kFloat;
}

WanDit::TimeRows WanDit::time_rows(double t) const {
  const TimeRows rows = time_rows(time_sinusoid(t, config_.freq_dim).unsqueeze(0));
  return {rows.embedding.view({config_.dim}), rows.projection.view({6, config_.dim})};
}

WanDit::TimeRows WanDit::time_rows(const at::Tensor& sinusoids) const {
  const auto embedding = time_embedding_->forward(
      sinusoids.to(stream_dtype()).to(patch_bias_.device(), /*non_blocking=*/true));
  const auto projection = time_projection_->forward(at::silu(embedding));
  return {embedding.unsqueeze(1), projection.view({-1, 1, 6, config_.dim})};
}

BlockInputs WanDit::block_inputs(const at::Tensor& latent, const at::Tensor& rotations) {
  if (latent.dim() != 5 || latent.size(1) != config_.in_channels || latent.numel() == 0 ||
      latent.size(3) % 2 != 0 || latent.size(4) % 2 != 0) {
    throw Error(
        fmt::format("the transformer takes latents [B, {}, T, H, W] with even H and W, not "
                    "[{}]",
                    config_.in_channels, fmt::join(latent.sizes(), ", ")));
  }
  const TokenGrid grid{latent.size(2), latent.size(3) / 2, latent.size(4) / 2};
  return {grid,
          rotations.defined() ? rotations : rope_->get(grid, stream_dtype(), patch_bias_.device()),
          window_, compute_dtype_};
}

/// The patch embedding as a matrix product: in a patch the channel is slowest.
at::Tensor WanDit::embed_patches(const at::Tensor& latent, const TokenGrid& grid) const {
  const auto dtype = stream_dtype();
  const auto batch = latent.size(0);
  const auto patches =
      nn::gather_patches(latent.to(patch_bias_.device(), dtype), /*frames=*/1, /*side=*/2)
          .reshape({batch, grid.count(), 4 * config_.in_channels});
  return at::linear(patches, patch_weight_.view({config_.dim, -1}).to(dtype),
                    patch_bias_.to(dtype));
}

/// Norm, modulation, projection and unpatchify: in the result of a token the channel is fastest.
at::Tensor WanDit::project_head(const at::Tensor& x, const at::Tensor& time_embedding,
                                const TokenGrid& grid) const {
  const auto m =
      (head_modulation_[0].to(x.scalar_type()) + time_embedding.unsqueeze(-2)).unbind(-2);
  const auto y = head_->forward(nn::layer_norm(x, m[1] + 1.0, m[0], config_.eps));
  return y.view({x.size(0), grid.frames, grid.rows, grid.cols, 2, 2, config_.out_channels})
      .permute({0, 6, 1, 2, 4, 3, 5})
      .reshape({x.size(0), config_.out_channels, grid.frames, 2 * grid.rows, 2 * grid.cols});
}

at::Tensor WanDit::recomputed(const WanDitBlock& block, const at::Tensor& x,
                              const at::Tensor& time_rows, const ContextRows& rows,
                              const BlockInputs& inputs) const {
  const auto part = [&block, inputs, counts = rows.log_counts](const auto& in) {
    // Without gradients a block updates its tokens in place.
    const at::Tensor tokens = at::GradMode::is_enabled() ? in[0] : in[0].clone();
    return block.forward(tokens, in[1], {in[2], counts}, inputs);
  };
  return nn::recompute(part, {x, time_rows, rows.rows}, block.parameters());
}

at::Tensor WanDit::forward(const at::Tensor& latent, double t, const at::Tensor& context) {
  return velocity(latent, time_rows(t), context);
}

at::Tensor WanDit::forward_per_sample(const at::Tensor& latent, const at::Tensor& times,
                                      const at::Tensor& context) {
  if (times.dim() != 1 || times.numel() == 0 || latent.dim() == 0 ||
      times.size(0) != latent.size(0)) {
    throw Error(fmt::format("the transformer needs one time for each latent of [{}], not [{}]",
                            fmt::join(latent.sizes(), ", "), fmt::join(times.sizes(), ", ")));
  }
  std::vector<at::Tensor> sinusoids = times.cpu().unbind();
  for (at::Tensor& each : sinusoids) each = time_sinusoid(each.item<double>(), config_.freq_dim);
  return velocity(latent, time_rows(at::stack(sinusoids)), context);
}

at::Tensor WanDit::velocity(const at::Tensor& latent, const TimeRows& time,
                            const at::Tensor& context) {
  TORCH_CHECK(!file_, "a DiT whose blocks are in a file can only run folded");
  const auto inputs = block_inputs(latent);
  const auto rows = embed_context(*text_embedding_, context, config_, compute_dtype_);
  auto x = embed_patches(latent, inputs.grid);
  WorkStage stage("DiT block", std::ssize(blocks_));
  for (std::int64_t index = 0; const auto& block : blocks_) {
    stage.next();
    x = recompute_ ? recomputed(*block, x, time.projection, rows, inputs)
                   : block->forward(x, time.projection, rows, inputs);
    if (token_hook_) x = token_hook_(x, index++, inputs.grid);
  }
  return project_head(x, time.embedding, inputs.grid);
}

void WanDit::fold_conditioning(double t, const at::Tensor& context) {
  const at::NoGradGuard no_grad;
  const auto time = time_rows(t);
  const auto rows = embed_context(*text_embedding_, context, config_, stream_dtype());
  Folded folded{time.embedding, {}};
  std::optional<BlockBuffer> buffer;
  if (file_) buffer.emplace(config_, patch_bias_.scalar_type(), *file_);
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    const WanDitBlock& block = buffer ? buffer->read_for_folding(i) : *blocks_[i];
    folded.blocks.push_back(block.fold(time.projection, rows));
  }
  folded_ = std::make_shared<const Folded>(std::move(folded));
}

at::Tensor WanDit::forward_folded(const at::Tensor& latent, const ChunkInputs& chunk) {
  if (!folded_) throw Error("the transformer has no folded conditioning: call fold_conditioning");
  const at::NoGradGuard no_grad;
  const auto inputs = block_inputs(latent, chunk.rotations);
  auto x = embed_patches(latent, inputs.grid);
  if (chunk.tokens.defined()) x.add_(chunk.tokens);
  std::optional<BlockBuffer> buffer;
  if (file_) buffer.emplace(config_, patch_bias_.scalar_type(), *file_);
  WorkStage stage("DiT block", std::ssize(blocks_));
  for (std::size_t i = 0; i < blocks_.size(); ++i) {
    stage.next();
    const WanDitBlock& block = buffer ? buffer->read_for_running(i, *blocks_[i]) : *blocks_[i];
    block.forward_folded(x, folded_->blocks[i], inputs);
    if (token_hook_) x = token_hook_(x, static_cast<std::int64_t>(i), inputs.grid);
  }
  return project_head(x, folded_->time_embedding, inputs.grid);
}

void WanDit::reset_parameters(std::uint64_t seed) {
  auto generator = nn::make_generator(seed);
  const auto fan_in = static_cast<double>(4 * config_.in_channels);
  nn::fill_xavier(patch_weight_, generator);
  nn::fill_uniform(patch_bias_, 1.0 / std::sqrt(fan_in), generator);
  for (auto* layer : {&text_embedding_->first, &text_embedding_->second, &time_embedding_->first,
                      &time_embedding_->second}) {
    nn::fill_normal((*layer)->weight, 0.02, generator);
    torch::nn::init::zeros_((*layer)->bias);
  }
  time_projection_->reset_parameters(generator);
  for (const auto& block : blocks_) block->reset_parameters(generator);
  nn::fill_normal(head_modulation_, 1.0 / std::sqrt(static_cast<double>(config_.dim)), generator);
  torch::nn::init::zeros_(head_->weight);
  torch::nn::init::zeros_(head_->bias);
}

}  // namespace oasis::model
