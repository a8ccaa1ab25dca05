#include <ATen/Parallel.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "model/wan/wan_dit.h"
#include "nn/conv/onednn.h"

namespace oasis::model {
namespace {

TEST(PackedDit, GivesTheUnpackedResultForEachKindOfPrompt) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(1);
  WanDitConfig config;
  config.dim = config.ffn_dim = 32;
  config.layers = config.num_heads = 2;
  config.freq_dim = config.text_dim = config.text_len = 8;
  config.in_channels = config.out_channels = 4;
  for (const std::int64_t prompt_rows : {0, 1, 3}) {
    WanDit dit(config, at::kFloat);
    for (at::Tensor& parameter : dit.parameters()) parameter.normal_(0, 0.3);
    dit.set_head_patterns({{"window", "intra"}, {"window", "window"}}, {});
    // The longer clip has enough tokens to be processed in blocks.
    const at::Tensor clip = at::randn({1, 4, 7L * at::get_num_threads(), 22, 26});
    const at::Tensor frame = clip.narrow(2, 0, 1), prompt = at::randn({prompt_rows, 8});
    const at::Tensor of_clip = dit.forward(clip, 799, prompt);
    const at::Tensor of_frame = dit.forward(frame, 799, prompt);
    dit.fold_conditioning(799, prompt);
    pack_block_weights(dit);
    EXPECT_EQ(dit.named_parameters()["blocks.1.ffn.2.weight"].dim(),
              nn::onednn::multiplies(at::kFloat) ? 3 : 2);
    EXPECT_EQ(dit.named_parameters()["blocks.1.cross_attn.k.weight"].numel(), 0);
    EXPECT_TRUE(at::allclose(dit.forward_folded(clip), of_clip, 1e-4, 1e-4)) << prompt_rows;
    EXPECT_TRUE(at::allclose(dit.forward_folded(frame), of_frame, 1e-4, 1e-4)) << prompt_rows;
  }
}

}  // namespace
}  // namespace oasis::model
