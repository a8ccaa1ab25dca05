#include "model/realesrgan/overflow_guard.h"

#include <ATen/Functions.h>
#include <c10/core/InferenceMode.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "frame_ops/non_finite.h"
#include "oasis/core/log.h"

namespace oasis::realesrgan {
namespace {

class OverflowGuard final : public model::ClipModel {
 public:
  OverflowGuard(std::unique_ptr<ClipModel> fp16,
                std::function<std::unique_ptr<ClipModel>()> open_fp32)
      : fp16_(std::move(fp16)), open_fp32_(std::move(open_fp32)) {
    const c10::InferenceMode writable_in_any_mode(false);
    intact_ = at::ones({1}, at::TensorOptions(fp16_->device()).dtype(at::kFloat));
  }

  at::Tensor upscale(const at::Tensor& lq) override {
    if (switched_) return fp32_->upscale(lq);
    at::Tensor result = fp16_->upscale(lq);
    frame_ops::replace_non_finite(result, lq.to(device(), at::kFloat), intact_);
    if (intact_.item<float>() != 0) return result;
    log::warn("{} overflows in fp16; using fp32 instead", description());
    result.reset();
    fp32_ = open_fp32_();
    switched_ = true;
    return fp32_->upscale(lq);
  }

  c10::Device device() const override { return fp16_->device(); }
  model::ClipRules rules() const override { return fp16_->rules(); }
  std::string description() const override { return fp16_->description(); }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return (switched_ ? fp32_ : fp16_)->peak_bytes(frames, height, width);
  }
  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override {
    return fp16_->largest_tensor(frames, height, width);
  }

 private:
  const std::unique_ptr<ClipModel> fp16_;
  const std::function<std::unique_ptr<ClipModel>()> open_fp32_;
  std::unique_ptr<ClipModel> fp32_;
  /// Whether fp32 is in use. It is atomic because other threads may call `peak_bytes`.
  std::atomic<bool> switched_ = false;
  at::Tensor intact_;  ///< A flag on the device: 1 until the first overflow, then 0.
};

}  // namespace

std::unique_ptr<model::ClipModel> with_overflow_guard(
    std::unique_ptr<model::ClipModel> fp16,
    std::function<std::unique_ptr<model::ClipModel>()> open_fp32) {
  return std::make_unique<OverflowGuard>(std::move(fp16), std::move(open_fp32));
}

}  // namespace oasis::realesrgan
