// The dtype in which each part of a model computes when the model's precision is bf16.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <filesystem>

#include "core/precision.h"
#include "model/decoders/encoder.h"
#include "model/oasis/network.h"
#include "model/realesrgan/frame_network.h"
#include "oasis/core/device.h"
#include "support/paths.h"

namespace oasis::model {
namespace {

class PartPrecision : public ::testing::Test {
 protected:
  const std::filesystem::path models_ = std::filesystem::path(test::source_dir()) / "models";
  const LoadOptions bf16_{at::kCPU, at::kBFloat16};
  const at::ScalarType of_convolutions_ = has_matrix_units() ? at::kBFloat16 : at::kFloat;
};

TEST_F(PartPrecision, WithoutAmxOnlyTheDitIsInBf16) {
  const Network network = Network::load(models_ / "wan-mini", bf16_);
  EXPECT_EQ(network.dit->parameters().front().scalar_type(), at::kBFloat16);
  EXPECT_EQ(network.decoder->parameters().front().second.scalar_type(), of_convolutions_);
  const auto encoder = load_encoder(models_ / "wan-mini", network.about, bf16_);
  EXPECT_EQ(encoder->parameters().front().second.scalar_type(), of_convolutions_);
}

TEST_F(PartPrecision, WithoutAmxAPerFrameNetworkGivesItsFp32Frames) {
  const at::Tensor lq = at::linspace(-1, 1, 768).view({1, 3, 1, 16, 16});
  const auto frames = [&](const LoadOptions& options) {
    return realesrgan::load_frame_network(models_ / "oasis-student", options)->upscale(lq);
  };
  EXPECT_EQ(frames(bf16_).equal(frames({})), !has_matrix_units());
}

TEST_F(PartPrecision, GpusAndOtherPrecisionsConvolveInTheModelsPrecision) {
  EXPECT_EQ(convolution_precision(at::kBFloat16, at::kCUDA), at::kBFloat16);
  for (const auto dtype : {at::kHalf, at::kFloat, at::kDouble}) {
    EXPECT_EQ(convolution_precision(dtype, at::kCPU), dtype);
  }
}

}  // namespace
}  // namespace oasis::model
