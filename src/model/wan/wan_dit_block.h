#pragma once

#include <ATen/core/Tensor.h>
#include <torch/nn/module.h>

#include <memory>
#include <string>
#include <vector>

#include "model/wan/wan_dit_attention.h"
#include "model/wan/wan_dit_config.h"
#include "nn/layers.h"

namespace oasis::model {

/// What is the same for all blocks of one forward pass.
struct BlockInputs {
  TokenGrid grid;
  at::Tensor rotations;  ///< `nn::rope_rotations`
  nn::AttentionWindow window;
  at::ScalarType compute_dtype;  ///< of the matrix products and of attention
};

/// What a block makes of time and prompt once, for a given pair of them.
struct FoldedBlock {
  at::Tensor modulation;  ///< [6, dim], the sum of table and time
  CrossContext context;   ///< used if the prompt has more than two distinct rows
  FoldedCross cross;      ///< used otherwise
};

/// One transformer block: self-attention, cross-attention and feed-forward on a float32 stream of
/// tokens (float64 if the weights are).
class WanDitBlock : public torch::nn::Module {
 public:
  WanDitBlock(const WanDitConfig& config, const at::TensorOptions& options);

  /// x `[B, N, dim]` -> the same. `time_rows` `[6, dim]` or `[B, 1, 6, dim]` is the time
  /// projection; `rows` the embedded prompt. Without gradients `x` itself is updated.
  at::Tensor forward(at::Tensor x, const at::Tensor& time_rows, const ContextRows& rows,
                     const BlockInputs& inputs) const;

  FoldedBlock fold(const at::Tensor& time_rows, const ContextRows& rows) const;

  /// As `forward`, in place, without gradients.
  void forward_folded(at::Tensor& x, const FoldedBlock& folded, const BlockInputs& inputs) const;

  /// Does what `pack_block_weights` does, for this block.
  void pack_weights();

  void reset_parameters(at::Generator& generator);

  at::Tensor modulation;                   ///< [1, 6, dim]
  std::vector<std::string> head_patterns;  ///< one per head; global at first
  std::shared_ptr<WanSelfAttention> self_attn;
  /// If set, sees the residual stream after self-attention, and that layer's gate. The weights must
  /// not be packed.
  std::function<void(const at::Tensor& stream, const at::Tensor& gate)> after_attention;

 private:
  at::Tensor add_self_attention(at::Tensor x, const std::vector<at::Tensor>& m,
                                const BlockInputs& inputs) const;
  at::Tensor add_feed_forward(at::Tensor x, const std::vector<at::Tensor>& m,
                              const BlockInputs& inputs) const;
  /// Adds cross-attention and the feed-forward network to x in place. Tokens are independent here.
  void add_folded_rest(at::Tensor x, const FoldedBlock& folded, const std::vector<at::Tensor>& m,
                       const BlockInputs& inputs) const;

  nn::LayerNorm norm3_{nullptr};
  std::shared_ptr<WanCrossAttention> cross_attn_;
  std::shared_ptr<TwoLayerPerceptron> ffn_;
  double eps_;
};

/// Packs the linear layers of a DiT's blocks in place, for CPU inference. Call it
/// after `sort_heads` and `fold_conditioning`; only `forward_folded` can be used from then on.
void pack_block_weights(torch::nn::Module& dit);

}  // namespace oasis::model
