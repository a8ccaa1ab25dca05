#include "model/realesrgan/overflow_guard.h"

#include <ATen/Functions.h>
#include <c10/core/Event.h>
#include <c10/core/InferenceMode.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <atomic>
#include <cstdint>
#include <exception>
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
      : fp16_(std::move(fp16)), open_fp32_(std::move(open_fp32)), copied_(fp16_->device().type()) {
    const c10::InferenceMode writable_in_any_mode(false);
    intact_ = at::ones({1}, at::TensorOptions(fp16_->device()).dtype(at::kFloat));
    if (intact_.is_cpu()) return;
    intact_on_host_ = at::empty({1}, at::TensorOptions(at::kFloat).pinned_memory(true)).fill_(1);
  }

  /// Warns of an overflow in the last clips, which `poll_overflow` has not seen yet.
  ~OverflowGuard() override {
    try {
      if (!switched_ && clips_ > 1 && intact_.item<float>() == 0) warn_of_damage();
    } catch (const std::exception& error) {
      log::debug("the last frames were not checked for fp16 overflow: {}", error.what());
    }
  }

  at::Tensor upscale(const at::Tensor& lq) override {
    if (!switched_ && poll_overflow()) {
      warn_of_damage();
      switch_to_fp32();
      recovered_ = true;
    }
    if (switched_) return fp32_->upscale(lq);
    at::Tensor result = fp16_->upscale(lq);
    frame_ops::replace_non_finite(result, lq.to(device(), at::kFloat), intact_);
    const bool waits = ++clips_ == 1 || intact_.is_cpu();
    if (!waits || intact_.item<float>() != 0) return result;
    log::warn("{} overflows in fp16; using fp32 instead", description());
    result.reset();
    switch_to_fp32();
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
  bool has_recovered() const override { return recovered_; }

 private:
  /// Returns whether the last host copy of `intact_` shows an overflow; if not, queues the next
  /// copy. Never waits for the GPU.
  bool poll_overflow() {
    if (intact_.is_cpu() || clips_ < 2 || !copied_.query()) return false;
    if (*intact_on_host_.const_data_ptr<float>() == 0) return true;
    intact_on_host_.copy_(intact_, /*non_blocking=*/true);
    copied_.record(c10::impl::VirtualGuardImpl(device().type()).getStream(device()));
    return false;
  }

  void warn_of_damage() const {
    log::warn(
        "{} overflowed in fp16: parts of the last few frames show the input instead of the "
        "model's result. Any later frames use fp32. To redo them all, run again with --precision "
        "fp32",
        description());
  }

  void switch_to_fp32() {
    fp32_ = open_fp32_();
    switched_ = true;
  }

  const std::unique_ptr<ClipModel> fp16_;
  const std::function<std::unique_ptr<ClipModel>()> open_fp32_;
  std::unique_ptr<ClipModel> fp32_;
  /// Whether fp32 is in use. It is atomic because other threads may call `peak_bytes`.
  std::atomic<bool> switched_ = false;
  /// Whether the switch to fp32 came after damaged clips had already been returned.
  bool recovered_ = false;
  std::int64_t clips_ = 0;  ///< The number of clips computed in fp16.
  at::Tensor intact_;       ///< A flag on the device: 1 until the first overflow, then 0.
  at::Tensor intact_on_host_;
  c10::Event copied_;
};

}  // namespace

std::unique_ptr<model::ClipModel> with_overflow_guard(
    std::unique_ptr<model::ClipModel> fp16,
    std::function<std::unique_ptr<model::ClipModel>()> open_fp32) {
  return std::make_unique<OverflowGuard>(std::move(fp16), std::move(open_fp32));
}

}  // namespace oasis::realesrgan
