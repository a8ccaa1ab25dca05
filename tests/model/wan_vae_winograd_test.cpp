#include <ATen/record_function.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <cstdint>
#include <memory>
#include <string_view>

#include "model/decoders/decoder.h"
#include "model/wan/wan_vae.h"
#include "nn/conv/video_conv.h"

namespace oasis::model {
namespace {

class WanVaeWinograd : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!nn::supports_video_conv(latent_)) GTEST_SKIP() << "needs a CPU with AVX2";
  }

  /// Returns a decoder with 16 to 64 channels, which need no padding. Every dtype gets the same
  /// weights.
  static WanVaeDecoder make(at::ScalarType dtype) {
    WanVaeConfig config;
    config.dim = 16;
    config.num_res_blocks = 1;
    WanVaeDecoder decoder(config, dtype);
    torch::manual_seed(3);
    for (const auto& [name, parameter] : decoder.parameters()) {
      const auto fan_in =
          static_cast<double>(parameter.numel()) / static_cast<double>(parameter.size(0));
      const at::Tensor values = torch::randn(parameter.sizes());
      parameter.copy_(name.ends_with("gamma") ? 1 + 0.1 * values
                                              : 0.5 * values / std::sqrt(fan_in));
    }
    return decoder;
  }

  const at::Tensor latent_ = torch::arange(2 * 16 * 4 * 2 * 3).sin().view({2, 16, 4, 2, 3});
};

TEST_F(WanVaeWinograd, MatchesFloat64InStepsOfAnyLength) {
  const at::Tensor exact = make(at::kDouble).decode(latent_);
  const WanVaeDecoder decoder = make(at::kFloat);
  EXPECT_LT((decoder.decode(latent_) - exact).abs().max().item<double>(), 2e-5);
  for (const std::int64_t step : {1, 2}) {
    EXPECT_LT((decoder.decode_streamed(latent_, step) - exact).abs().max().item<double>(), 2e-5);
  }
}

TEST_F(WanVaeWinograd, WithBf16CachesIsMoreExactThanInBf16AndLeavesTrainingAlone) {
  const at::Tensor exact = make(at::kDouble).decode(latent_);
  const auto error = [&](const at::Tensor& frames) {
    return (frames - exact).norm().item<double>();
  };
  WanVaeDecoder decoder = make(at::kFloat);
  const double in_fp32 = error(decoder.decode_streamed(latent_, 1));
  decoder.allow_bf16_caches();
  for (const std::int64_t step : {1, 2}) {
    const double rounded = error(decoder.decode_streamed(latent_, step));
    EXPECT_GT(rounded, 10 * in_fp32);
    EXPECT_LT(rounded, error(make(at::kBFloat16).decode(latent_)) / 2);
  }
  EXPECT_LT(error(decoder.decode(latent_.clone().requires_grad_())), 2 * in_fp32);
}

TEST_F(WanVaeWinograd, ComputesEverySpatialConvolutionUnlessItsWeightsLearn) {
  static int calls = 0, gradient_calls = 0;
  const WanVaeDecoder decoder = make(at::kFloat);
  const auto handle = at::addThreadLocalCallback(at::RecordFunctionCallback(
      [](const at::RecordFunction& call) -> std::unique_ptr<at::ObserverContext> {
        const std::string_view name = call.name();
        if (name == "oasis::video_conv") ++calls;
        if (name == "oasis::video_conv_input_gradients") ++gradient_calls;
        return nullptr;
      }));
  constexpr int layers = 2 + 10 * 2 + 3;  // first and last layer, residual blocks, upsampling
  calls = gradient_calls = 0;
  decoder.decode(latent_);
  EXPECT_EQ(calls, layers);
  const at::Tensor two = latent_.narrow(2, 0, 2).clone().requires_grad_();
  calls = 0;
  decoder.decode(two).sum().backward();
  EXPECT_EQ(calls, 2 * layers);
  EXPECT_EQ(gradient_calls, 2 * layers);
  for (const auto& [name, parameter] : decoder.parameters()) parameter.requires_grad_();
  calls = 0;
  decoder.decode(two);
  EXPECT_EQ(calls, 0);
  at::removeCallback(handle);
}

TEST_F(WanVaeWinograd, TheLatentGradientMatchesFloat64) {
  const auto gradient = [this](at::ScalarType dtype) {
    const at::Tensor latent = latent_.narrow(0, 0, 1).narrow(2, 0, 3).clone().requires_grad_();
    make(dtype).decode(latent).square().sum().backward();
    return latent.grad();
  };
  const at::Tensor exact = gradient(at::kDouble);
  EXPECT_LT(((gradient(at::kFloat) - exact).norm() / exact.norm()).item<double>(), 1e-5);
}

TEST_F(WanVaeWinograd, GroupsTheFramesOfALatentFrameAlongTime) {
  const WanVaeDecoder decoder = make(at::kFloat);
  const at::Tensor grouped = decoder.decode(latent_);
  nn::set_video_conv_temporal_winograd(false);
  const at::Tensor direct = decoder.decode(latent_);
  nn::set_video_conv_temporal_winograd(true);
  EXPECT_TRUE(at::equal(grouped.select(2, 0), direct.select(2, 0)));
  EXPECT_FALSE(at::equal(grouped, direct));
  EXPECT_LT((grouped - direct).abs().max().item<double>(), 2e-5);
}

TEST_F(WanVaeWinograd, SeesWeightsThatChangeBetweenCalls) {
  const WanVaeDecoder decoder = make(at::kFloat);
  const at::Tensor before = decoder.decode(latent_);
  for (const auto& [name, parameter] : decoder.parameters()) {
    if (name.starts_with("decoder.head.2.")) parameter.neg_();
  }
  EXPECT_TRUE(at::equal(decoder.decode(latent_), -before));
}

TEST(WanVaeMemory, TheEstimateIncludesTheTransformedFilters) {
  WanVaeConfig vae = WanVaeConfig::wan21();
  const auto config = decoder_from_text("{kind: wan_vae}", vae);
  EXPECT_GT(config->step_bytes({5, 4, 4}, 4), std::int64_t{36} * 6 * 384 * 384 * 4);
}

}  // namespace
}  // namespace oasis::model
