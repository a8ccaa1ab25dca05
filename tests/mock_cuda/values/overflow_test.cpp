// Tests the fp16 overflow guard of per-frame networks on a GPU.
#include <ATen/ATen.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <memory>
#include <string>

#include "mocked_gpu.h"
#include "model/realesrgan/overflow_guard.h"
#include "oasis/infer/scene_model.h"

namespace oasis::infer {
namespace {

/// An x1 model that multiplies by 1000 and divides by 2000, in its precision.
class HalvingModel final : public model::ClipModel {
 public:
  explicit HalvingModel(at::ScalarType precision) : precision_(precision) {}

  at::Tensor upscale(const at::Tensor& lq) override {
    return lq.to(precision_).mul(1000).div(2000).to(at::kFloat);
  }
  c10::Device device() const override { return test::mocked_gpu(); }
  model::ClipRules rules() const override { return {.scale = 1}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override {
    return static_cast<std::int64_t>(c10::elementSize(precision_));
  }
  std::string description() const override { return "halving"; }

 private:
  at::ScalarType precision_;
};

class GpuOverflow : public testing::Test {
 protected:
  static constexpr float kSafe = 1, kOverflowing = 100;

  void SetUp() override { testing::internal::CaptureStderr(); }
  static std::string warnings() { return testing::internal::GetCapturedStderr(); }

  float upscale(float value) {
    const at::Tensor lq = at::full({1, 3, 1, 2, 2}, value, at::TensorOptions(model_->device()));
    const std::int64_t before = test::gpu_waits();
    const at::Tensor result = model_->upscale(lq);
    waits_ += test::gpu_waits() - before;
    return result.mean().item<float>();
  }

  std::unique_ptr<model::ClipModel> model_ =
      realesrgan::with_overflow_guard(std::make_unique<HalvingModel>(at::kHalf),
                                      [] { return std::make_unique<HalvingModel>(at::kFloat); });
  std::int64_t waits_ = 0;
};

TEST_F(GpuOverflow, EachClipIsWaitedForOnce) {
  for (int i = 0; i < 5; ++i) EXPECT_EQ(upscale(kSafe), kSafe / 2);
  EXPECT_EQ(waits_, 5);
  EXPECT_EQ(model_->peak_bytes(1, 1, 1), 2);
  model_.reset();
  EXPECT_EQ(warnings(), "");
}

TEST_F(GpuOverflow, TheFirstClipIsComputedAgain) {
  EXPECT_EQ(upscale(kOverflowing), kOverflowing / 2);
  EXPECT_EQ(model_->peak_bytes(1, 1, 1), 4);
  EXPECT_THAT(warnings(), testing::HasSubstr("halving overflows in fp16; using fp32"));
}

TEST_F(GpuOverflow, ALaterClipIsComputedAgainAndEndsTheWaits) {
  upscale(kSafe);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(upscale(kOverflowing), kOverflowing / 2);
  EXPECT_EQ(waits_, 2);
  EXPECT_THAT(warnings(), testing::HasSubstr("halving overflows in fp16; using fp32"));
}

/// Adds detail to its input. If it `overflows`, all its results but the first are NaN.
class FlakyModel final : public model::ClipModel {
 public:
  explicit FlakyModel(bool overflows) : overflows_(overflows) {}

  at::Tensor upscale(const at::Tensor& lq) override {
    const bool damaged = overflows_ && ++calls_ > 1;
    return damaged ? lq * std::nan("") : lq + 0.1 * at::sin(40 * lq);
  }
  c10::Device device() const override { return test::mocked_gpu(); }
  model::ClipRules rules() const override { return {.frames_alone = true, .scale = 1}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override { return 0; }
  std::string description() const override { return "flaky"; }

 private:
  bool overflows_;
  int calls_ = 0;
};

TEST_F(GpuOverflow, TheStabiliserGetsNoDamagedFrame) {
  const c10::InferenceMode no_gradients;
  const auto network = realesrgan::with_overflow_guard(
      std::make_unique<FlakyModel>(true), [] { return std::make_unique<FlakyModel>(false); });
  const auto scenes = make_scene_model(*network, {});
  const at::Tensor frame = (0.3 + 0.4 * at::rand({3, 24, 32})).to(network->device());
  const at::Tensor sound = (FlakyModel(false).upscale(2 * frame - 1) + 1) / 2;
  scenes->begin({});
  for (int i = 0; i < 4; ++i) {
    EXPECT_LT((scenes->push(frame.clone()).at(0) - sound).abs().max().item<double>(), 1e-5) << i;
  }
  EXPECT_THAT(warnings(), testing::HasSubstr("flaky overflows in fp16"));
}

}  // namespace
}  // namespace oasis::infer
