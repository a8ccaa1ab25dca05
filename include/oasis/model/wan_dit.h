#pragma once

#include <ATen/core/Tensor.h>
#include <torch/nn/module.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "oasis/core/token_grid.h"
#include "oasis/model/wan_dit_config.h"
#include "oasis/nn/head_map.h"

namespace oasis::checkpoint {
class TensorFile;
}  // namespace oasis::checkpoint

namespace oasis::nn {
class LinearImpl;
class RopeCache;
}  // namespace oasis::nn

namespace oasis::model {

struct BlockInputs;
struct ContextRows;
class TwoLayerPerceptron;
class WanDitBlock;

/// Internal: what a model that takes a long clip in chunks adds to one of them. Undefined: nothing.
struct ChunkInputs {
  at::Tensor tokens;     ///< [B, N, dim], added to the embedded patches
  at::Tensor rotations;  ///< `nn::rope_rotations` of the tokens' true places
};

/// The Wan2.1 text-to-video transformer with routed self-attention: from a latent, a time on the
/// scale of 0 to 1000 and a prompt to the velocity (noise - clean latent).
///
/// `named_parameters()` has exactly the names and shapes of the official checkpoint. All parameters
/// are allocated, without initial values, with the dtype and device given. Matrix products and
/// attention run in `compute_dtype()`; the stream of tokens, norms, modulation, time path, patch
/// embedding and head run in float32 (everything in float64 if the compute dtype is that).
/// One object serves one thread at a time.
class WanDit : public torch::nn::Module {
 public:
  /// Throws `oasis::Error` (usage) unless all sizes are positive, the heads divide `dim` into even
  /// parts and `freq_dim` is even.
  explicit WanDit(const WanDitConfig& config, const at::TensorOptions& options = {});

  const WanDitConfig& config() const { return config_; }

  /// At first the dtype of the weights. Float32 weights with another compute dtype are cast for
  /// each product: mixed-precision training.
  at::ScalarType compute_dtype() const { return compute_dtype_; }
  void set_compute_dtype(at::ScalarType dtype) { compute_dtype_ = dtype; }

  /// One row per layer, one pattern per head; all heads are global at first. Throws `oasis::Error`
  /// if the numbers do not fit, a pattern is not registered or the window is not odd.
  void set_head_patterns(const nn::HeadPatterns& patterns, const nn::AttentionWindow& window);

  /// From now on `observer` sees the queries and keys `[B, N, heads, D]` of each layer's
  /// self-attention as they enter the softmax, until it is replaced by an empty
  /// function. Results change by rounding at most.
  void set_attention_observer(const std::function<void(std::int64_t layer, const at::Tensor& q,
                                                       const at::Tensor& k)>& observer);

  /// Whether `forward` keeps only each block's input for the backward pass and runs the block again
  /// there: memory that hardly grows with the layers for a third more work. Off at first.
  void set_recompute(bool on) { recompute_ = on; }

  /// latent `[B, in_channels, T, H, W]` with even H and W, normalised; context `[n, text_dim]`,
  /// 0 <= n <= text_len -> velocity `[B, out_channels, T, H, W]`, float32 (float64).
  /// Differentiable. Throws `oasis::Error` for other shapes.
  at::Tensor forward(const at::Tensor& latent, double t, const at::Tensor& context);

  /// As `forward`, with a time for each sample, as flow matching draws them: `times` `[B]`.
  at::Tensor forward_per_sample(const at::Tensor& latent, const at::Tensor& times,
                                const at::Tensor& context);

  /// Initial values for training from scratch. The head's weight is zero, hence the velocity too.
  void reset_parameters(std::uint64_t seed);

  // Internal: for the library itself; may change.

  /// Returns a DiT for the CPU that holds no block's weights: `fold_conditioning` and
  /// `forward_folded` read them from `file`, one block at a time, and `forward` cannot be used. The
  /// results have the same bits as after `sort_heads` and `pack_block_weights` on a loaded DiT.
  /// Throws `oasis::Error` if the file does not fit `config`.
  static std::shared_ptr<WanDit> with_blocks_in_file(
      const WanDitConfig& config, at::ScalarType dtype,
      std::shared_ptr<const checkpoint::TensorFile> file);

  /// The memory that a pass needs for weights that it reads from the file; 0 if all are loaded.
  std::int64_t block_buffer_bytes() const;

  /// Gives each layer the order of heads in which routed attention is quickest, in weights and
  /// patterns alike: results change by rounding at most. The weights are no longer those of a file
  /// with that head map, so this is for running a model, not for training or saving it.
  void sort_heads();

  /// From now on `attend` takes the place of routed attention in every layer.
  void set_attention(
      const std::function<at::Tensor(std::int64_t layer, const at::Tensor& q, const at::Tensor& k,
                                     const at::Tensor& v)>& attend);

  /// In every forward pass, the result of `hook` replaces the tokens after each block.
  using TokenHook =
      std::function<at::Tensor(const at::Tensor& tokens, std::int64_t block, const TokenGrid&)>;
  void set_token_hook(const TokenHook& hook) { token_hook_ = hook; }

  /// Computes once all that depends only on time and prompt. To be repeated when a weight changes.
  void fold_conditioning(double t, const at::Tensor& context);

  /// As `forward` for the time and prompt given to `fold_conditioning`, without gradients and with
  /// less work; the results differ in rounding. Throws `oasis::Error` if nothing was folded.
  at::Tensor forward_folded(const at::Tensor& latent, const ChunkInputs& chunk = {});

 private:
  /// The time path's two results.
  struct TimeRows {
    at::Tensor embedding;   ///< [dim], for the head; with a time per sample [B, 1, dim]
    at::Tensor projection;  ///< [6, dim], for the blocks; with a time per sample [B, 1, 6, dim]
  };

  struct Folded;

  WanDit(const WanDitConfig& config, const at::TensorOptions& options,
         const at::TensorOptions& of_blocks);

  at::ScalarType stream_dtype() const;
  TimeRows time_rows(double t) const;
  /// sinusoids `[B, freq_dim]` on the CPU.
  TimeRows time_rows(const at::Tensor& sinusoids) const;
  at::Tensor velocity(const at::Tensor& latent, const TimeRows& time, const at::Tensor& context);
  at::Tensor embed_patches(const at::Tensor& latent, const TokenGrid& grid) const;
  at::Tensor project_head(const at::Tensor& x, const at::Tensor& time_embedding,
                          const TokenGrid& grid) const;
  BlockInputs block_inputs(const at::Tensor& latent, const at::Tensor& rotations = {});
  at::Tensor recomputed(const WanDitBlock& block, const at::Tensor& x, const at::Tensor& time_rows,
                        const ContextRows& rows, const BlockInputs& inputs) const;

  WanDitConfig config_;
  at::ScalarType compute_dtype_;
  std::shared_ptr<nn::RopeCache> rope_;
  nn::AttentionWindow window_;
  bool recompute_ = false;
  TokenHook token_hook_;
  std::shared_ptr<const Folded> folded_;
  /// If set, it holds the blocks' weights, and those of `blocks_` have no values (device "meta").
  std::shared_ptr<const checkpoint::TensorFile> file_;

  at::Tensor patch_weight_;  ///< [dim, in_channels, 1, 2, 2]
  at::Tensor patch_bias_;
  std::shared_ptr<TwoLayerPerceptron> text_embedding_;
  std::shared_ptr<TwoLayerPerceptron> time_embedding_;
  std::shared_ptr<nn::LinearImpl> time_projection_;
  std::vector<std::shared_ptr<WanDitBlock>> blocks_;
  std::shared_ptr<nn::LinearImpl> head_;
  at::Tensor head_modulation_;  ///< [1, 2, dim]
};

}  // namespace oasis::model
