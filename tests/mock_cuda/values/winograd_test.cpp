// Compares the Wan decoder's temporal Winograd convolution with fp32 on the CPU.
#include <ATen/ATen.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "mocked_gpu.h"
#include "small_wan_decoder.h"

namespace oasis::test {
namespace {

using model::WanVaeDecoder;
using testing::HasSubstr;

class GpuWinograd : public testing::Test {
 protected:
  /// Multiplies the parameter `name` of the last block by a power of two, in both decoders.
  void scale(const std::string& name, double factor) {
    int found = 0;
    for (const WanVaeDecoder* decoder : {&exact_, &on_gpu_}) {
      for (const auto& [key, tensor] : decoder->parameters()) {
        if (key != "decoder.upsamples.10.residual." + name) continue;
        tensor.mul_(factor);
        ++found;
      }
    }
    ASSERT_EQ(found, 2);
  }

  /// Decodes two clips by direct and by Winograd convolution, in steps of 1, 2 and 1 latent frames.
  /// The upsampled levels thus get 1, 8 and 4 frames, or 1, 4 and 2.
  void decode_both_ways() {
    const at::Tensor latent = at::randn({2, 16, 4, 2, 3});
    const at::Tensor expected = exact_.decode(latent);
    const auto error = [&] {
      return relative_error(on_gpu_.decode_streamed(latent.to(mocked_gpu()), 2), expected);
    };
    direct_error_ = error();
    testing::internal::CaptureStderr();
    on_gpu_.use_temporal_winograd();
    warnings_ = testing::internal::GetCapturedStderr();
    winograd_error_ = error();
    RecordProperty("direct", std::to_string(direct_error_));
    RecordProperty("winograd", std::to_string(winograd_error_));
  }

  const at::NoGradGuard no_gradients_;
  WanVaeDecoder exact_ = small_wan_decoder(c10::kCPU, at::kFloat);
  WanVaeDecoder on_gpu_ = small_wan_decoder(mocked_gpu(), at::kBFloat16);
  double direct_error_ = 0, winograd_error_ = 0;
  std::string warnings_;
};

TEST_F(GpuWinograd, IsNearerToFp32ThanDirectBf16) {
  decode_both_ways();
  EXPECT_LT(winograd_error_, direct_error_);
  EXPECT_LT(direct_error_, 0.05);
  EXPECT_EQ(warnings_, "");
}

TEST_F(GpuWinograd, WeightsBelowTheRangeOfFp16KeepTheirPrecision) {
  scale("2.weight", 0x1p-20);
  scale("2.bias", 0x1p-20);
  decode_both_ways();
  EXPECT_LT(winograd_error_, direct_error_);
  EXPECT_EQ(warnings_, "");
}

TEST_F(GpuWinograd, ABlockWhoseProductsOverflowIsConvolvedDirectly) {
  scale("2.weight", 0x1p17);
  decode_both_ways();
  EXPECT_LT(winograd_error_, direct_error_) << "the other blocks still use Winograd";
  EXPECT_THAT(warnings_, HasSubstr("1 of the Wan decoder's blocks could overflow in fp16"));
}

TEST_F(GpuWinograd, ABlockWhosePlanesOverflowIsConvolvedDirectly) {
  scale("3.gamma", 0x1p14);
  scale("6.weight", 0x1p-14);
  decode_both_ways();
  EXPECT_LT(winograd_error_, direct_error_);
  EXPECT_THAT(warnings_, HasSubstr("1 of the Wan decoder's blocks could overflow in fp16"));
}

}  // namespace
}  // namespace oasis::test
