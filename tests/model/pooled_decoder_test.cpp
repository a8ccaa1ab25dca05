#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "model/decoders/decoder.h"

namespace oasis::model {
namespace {

// Frames of 8 channels and 512x512 pixels are the smallest that inference decodes with a pool.
TEST(PooledDecoder, GivesTheFramesOfTheDecoderInTraining) {
  const at::NoGradGuard no_grad;
  at::manual_seed(0);
  WanVaeConfig vae;
  vae.z_dim = 4;
  const auto decoder =
      decoder_from_text("{kind: wan_vae, dim: 8, num_res_blocks: 1}", vae)->make(at::kFloat);
  for (const auto& parameter : decoder->parameters()) parameter.second.normal_(0, 0.2);
  const at::Tensor latent = at::randn({1, 4, 3, 64, 64});
  const at::Tensor expected = decoder->decode_streamed(latent, {});
  decoder->pack_weights();
  const at::Tensor pooled = decoder->decode_streamed(latent, {});
  EXPECT_LT(((pooled - expected).abs().max() / expected.std()).item<double>(), 1e-3);
}

}  // namespace
}  // namespace oasis::model
