#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <ATen/record_function.h>
#include <c10/util/ScopeExit.h>
#include <c10/util/ThreadLocalDebugInfo.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include "model/decoders/decoder.h"
#include "nn/conv/frame_pool.h"
#include "nn/conv/video_conv.h"

namespace oasis::model {
namespace {

/// Records the peak of all tensors, and the bytes that came from a pool, which aligns to 4 MiB.
struct DecoderMemory : c10::MemoryReportingInfoBase {
  void reportMemoryUsage(void* data, std::int64_t size, std::size_t, std::size_t,
                         c10::Device) override {
    const std::scoped_lock lock(mutex);
    peak = std::max(peak, held += size);
    if (size < nn::FramePool::kMinBytes) return;
    large += size;
    if (reinterpret_cast<std::uintptr_t>(data) % (4 << 20) == 0) pooled += size;
  }
  bool memoryProfilingEnabled() const override { return true; }

  std::mutex mutex;
  std::int64_t held = 0, peak = 0, large = 0, pooled = 0;
};

// Frames of 8 channels and 512x512 pixels are the smallest that inference decodes with a pool.
void check_pooled_decoder() {
  const at::NoGradGuard no_grad;
  at::manual_seed(0);
  WanVaeConfig vae;
  vae.z_dim = 4;
  const auto config = decoder_from_text("{kind: wan_vae, dim: 8, num_res_blocks: 1}", vae);
  const auto decoder = config->make(at::kFloat);
  for (const auto& parameter : decoder->parameters()) parameter.second.normal_(0, 0.2);
  const at::Tensor latent = at::randn({1, 4, 3, 64, 64});
  static const at::Tensor expected = decoder->decode_streamed(latent, {});
  decoder->pack_weights();
  const auto memory = std::make_shared<DecoderMemory>();
  const c10::DebugInfoGuard guard(c10::DebugInfoKind::PROFILER_STATE, memory);
  const at::Tensor pooled = decoder->decode_streamed(latent, {});

  const bool has_pool = nn::supports_video_conv(latent);  // It needs a CPU with AVX2.
  EXPECT_EQ(memory->pooled > memory->large / 4, has_pool);
  const ClipExtent lq{9, 128, 128}, smaller{9, 128, 124};
  const std::int64_t planned = result_bytes(lq) + config->packed_step_bytes(lq, 4, false);
  EXPECT_GE(planned, memory->peak);
  EXPECT_EQ(planned < config->step_bytes(lq, 4), has_pool);
  EXPECT_EQ(config->packed_step_bytes(smaller, 4, false), config->step_bytes(smaller, 4));
  EXPECT_LT(((pooled - expected).abs().max() / expected.std()).item<double>(), 1e-3);

  const std::int64_t wide_peak = std::exchange(memory->peak, memory->held);
  const std::int64_t before = memory->held;
  decoder->allow_bf16_caches();
  decoder->decode_streamed(latent, {});
  const std::int64_t narrow_peak = memory->peak - before;
  const std::int64_t planned_narrow = result_bytes(lq) + config->packed_step_bytes(lq, 4, true);
  EXPECT_GE(planned_narrow, narrow_peak);
  EXPECT_EQ(planned_narrow < planned, has_pool);
  EXPECT_EQ(narrow_peak < wide_peak * 9 / 10, has_pool);

  if (!has_pool) return;  // The decoder then has no bf16 caches.
  // With bf16 caches, frames that are too small for a pool also take one latent per step.
  const ClipExtent small{9, 64, 64};
  memory->peak = memory->held;
  decoder->decode_streamed(latent.narrow(3, 0, 32).narrow(4, 0, 32), {});
  const std::int64_t step = config->packed_step_bytes(small, 4, true);
  EXPECT_GE(result_bytes(small) + step, memory->peak - before);
  EXPECT_LT(step, config->step_bytes(small, 4) * 2 / 3);
}

TEST(PooledDecoder, GivesTheFramesOfTheDecoderInTrainingWithinItsPlan) { check_pooled_decoder(); }

// Without AVX2, only LibTorch's convolutions use oneDNN. This test does the same on every CPU.
TEST(PooledDecoder, StaysWithinItsPlanWithoutAPool) {
  static constexpr auto enable_in_convolution = [](const at::RecordFunction& call, bool enabled) {
    if (std::string_view(call.name()) != "aten::convolution") return;
    at::globalContext().setUserEnabledMkldnn(enabled);
  };
  const auto callback = at::addThreadLocalCallback(at::RecordFunctionCallback(
      [](const at::RecordFunction& call) -> std::unique_ptr<at::ObserverContext> {
        enable_in_convolution(call, true);
        return nullptr;
      },
      [](const at::RecordFunction& call, at::ObserverContext*) {
        enable_in_convolution(call, false);
      }));
  at::globalContext().setUserEnabledMkldnn(false);
  const auto restore = c10::make_scope_exit([callback] {
    at::removeCallback(callback);
    at::globalContext().setUserEnabledMkldnn(true);
  });
  check_pooled_decoder();
}

}  // namespace
}  // namespace oasis::model
