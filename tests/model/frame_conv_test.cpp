// Without gradients, the tiny decoders take other convolutions on the CPU than in training.
#include "model/decoders/frame_conv.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "model/decoders/taehv_net.h"

namespace oasis::model {
namespace {

TEST(FrameConv, InferenceInFloat32TakesTheVideoConvolution) {
  const at::Tensor frames = at::zeros({1, 3, 4, 4});
  EXPECT_FALSE(uses_video_conv(frames)) << "it is not differentiable";
  const torch::NoGradGuard no_grad;
#if defined(__x86_64__)
  EXPECT_EQ(uses_video_conv(frames), __builtin_cpu_supports("avx2") != 0);
#else
  EXPECT_FALSE(uses_video_conv(frames)) << "it needs oneDNN's x86 kernels";
#endif
  EXPECT_FALSE(uses_video_conv(frames.to(at::kDouble)));
}

TEST(FrameConv, TaehvDecodesTheSameFramesAsInFloat64) {
  const torch::NoGradGuard no_grad;
  torch::manual_seed(5);
  TaehvConfig config;
  config.widths = {32, 20, 16, 7};
  const TaehvDecoder fast(config, at::kFloat), exact(config, at::kDouble);
  for (std::size_t i = 0; i < fast.parameters().size(); ++i) {
    exact.parameters()[i].second.copy_(fast.parameters()[i].second.normal_(0, 0.08));
  }
  const at::Tensor latent = at::randn({2, 16, 3, 3, 5});
  const at::Tensor expected = exact.decode(latent.to(at::kDouble));
  for (const std::int64_t latents_per_step : {1, 2, 3}) {
    const at::Tensor frames = fast.decode_streamed(latent, latents_per_step);
    ASSERT_EQ(frames.sizes(), expected.sizes());
    EXPECT_LT(((frames - expected).norm() / expected.norm()).item<double>(), 2e-5);
  }
}

}  // namespace
}  // namespace oasis::model
