// Small networks and the steps around them on a device without the custom kernels.
#include <ATen/ATen.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "fake_device.h"
#include "frame_ops/color/yuv420.h"
#include "infer/source_colors.h"
#include "model/realesrgan/overflow_guard.h"

namespace oasis::infer {
namespace {

std::unique_ptr<model::ClipModel> bundled_student(const model::LoadOptions& options) {
  return model::load_clip_model(std::filesystem::path(OASIS_SOURCE_DIR) / "models/oasis-student",
                                options);
}

TEST(FrameStepsOnDevice, EqualTheCpuWithoutWaiting) {
  const c10::InferenceMode no_gradients;
  const auto steps = [](model::ClipModel& network, const at::Tensor& codes) {
    const frame_ops::YuvFormat format{.depth = 10};
    const auto planes = [](const at::Tensor& all, std::int64_t side) {
      const auto chroma = [&](int i) { return all[i].slice(0, 0, side, 2).slice(1, 0, side, 2); };
      return frame_ops::YuvPlanes{all[0], chroma(1), chroma(2)};
    };
    const at::Tensor lq = frame_ops::yuv_to_rgb(planes(codes, 9), format).clamp(0, 1);
    const at::Tensor result = network.upscale((2 * lq - 1).view({1, 3, 1, 9, 9}));
    at::Tensor out = at::zeros({3, 36, 36}, codes.options());
    frame_ops::rgb_to_yuv(with_source_colors(lq, result.view({3, 36, 36}) / 2 + 0.5, true), format,
                          planes(out, 36));
    return out;
  };
  const at::Tensor codes = at::randint(300, 700, {3, 9, 9}, at::kShort);
  const at::Tensor expected = steps(*bundled_student({}), codes);
  const auto network = bundled_student({fake_device::device()});
  const at::Tensor uploaded = codes.to(network->device());
  const std::int64_t before = fake_device::waits;
  const at::Tensor found = steps(*network, uploaded);
  EXPECT_EQ(fake_device::waits, before);
  EXPECT_LE((found.cpu() - expected).abs().max().item<int>(), 1);
  EXPECT_LT((found.cpu() != expected).sum().item<int>(), 30);
}

/// An x1 model that multiplies by 1000 and divides by 2000, in its precision.
class HalvingModel final : public model::ClipModel {
 public:
  explicit HalvingModel(at::ScalarType precision) : precision_(precision) {}

  at::Tensor upscale(const at::Tensor& lq) override {
    return lq.to(precision_).mul(1000).div(2000).to(at::kFloat);
  }
  c10::Device device() const override { return fake_device::device(); }
  model::ClipRules rules() const override { return {.scale = 1}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override {
    return static_cast<std::int64_t>(c10::elementSize(precision_));
  }
  std::string description() const override { return "halving"; }

 private:
  at::ScalarType precision_;
};

class Fp16Overflow : public testing::Test {
 protected:
  static constexpr float kSafe = 1, kOverflowing = 100;

  void SetUp() override { testing::internal::CaptureStderr(); }
  static std::string warnings() { return testing::internal::GetCapturedStderr(); }

  float upscale(float value) {
    const at::Tensor lq = at::full({1, 3, 1, 2, 2}, value, at::TensorOptions(model_->device()));
    const std::int64_t before = fake_device::waits;
    const at::Tensor result = model_->upscale(lq);
    waits_ += fake_device::waits - before;
    return result.mean().item<float>();
  }

  std::unique_ptr<model::ClipModel> model_ =
      realesrgan::with_overflow_guard(std::make_unique<HalvingModel>(at::kHalf),
                                      [] { return std::make_unique<HalvingModel>(at::kFloat); });
  std::int64_t waits_ = 0;
};

TEST_F(Fp16Overflow, OnlyTheFirstClipIsWaitedFor) {
  for (int i = 0; i < 5; ++i) EXPECT_EQ(upscale(kSafe), kSafe / 2);
  EXPECT_EQ(waits_, 1);
  EXPECT_EQ(model_->peak_bytes(1, 1, 1), 2);
  model_.reset();
  EXPECT_EQ(warnings(), "");
}

TEST_F(Fp16Overflow, TheFirstClipIsComputedAgain) {
  EXPECT_EQ(upscale(kOverflowing), kOverflowing / 2);
  EXPECT_EQ(model_->peak_bytes(1, 1, 1), 4);
  EXPECT_THAT(warnings(), testing::HasSubstr("halving overflows in fp16; using fp32"));
}

TEST_F(Fp16Overflow, LaterClipsShowTheInputUntilTheSwitch) {
  upscale(kSafe);
  EXPECT_EQ(upscale(kOverflowing), kOverflowing);
  upscale(kOverflowing);
  EXPECT_EQ(upscale(kOverflowing), kOverflowing / 2);
  EXPECT_EQ(waits_, 1);
  EXPECT_THAT(warnings(), testing::HasSubstr("--precision fp32"));
}

TEST_F(Fp16Overflow, InTheLastClipIsReported) {
  upscale(kSafe);
  upscale(kOverflowing);
  model_.reset();
  EXPECT_THAT(warnings(), testing::HasSubstr("halving overflowed in fp16"));
}

TEST_F(Fp16Overflow, GuardsLoadedNetworks) {
  const at::Tensor lq = 1e6 * at::rand({1, 3, 1, 4, 4});
  EXPECT_TRUE(bundled_student({at::kCPU, at::kHalf})
                  ->upscale(lq)
                  .allclose(bundled_student({})->upscale(lq)));
  EXPECT_THAT(warnings(), testing::HasSubstr("oasis-student overflows in fp16"));
}

}  // namespace
}  // namespace oasis::infer
