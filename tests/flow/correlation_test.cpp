#include "flow/correlation.h"

#include <ATen/Parallel.h>
#include <ATen/record_function.h>
#include <c10/core/Allocator.h>
#include <c10/util/ThreadLocalDebugInfo.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "lookup_positions.h"
#include "oasis/flow/raft.h"

namespace oasis::flow {
namespace {

constexpr std::int64_t kLevels = 4, kRadius = 4;
constexpr std::int64_t kInPatches = 0, kWholeVolume = 1 << 30;

/// The peak size of the tensors that one thread allocates.
struct PeakMemory : c10::MemoryReportingInfoBase {
  void reportMemoryUsage(void*, std::int64_t size, std::size_t, std::size_t, c10::Device) override {
    held += size;
    peak = std::max(peak, held);
  }
  bool memoryProfilingEnabled() const override { return true; }
  std::int64_t held = 0, peak = 0;
};

struct LookupCost {
  std::int64_t flops, peak_bytes;
};

/// Counts the matmuls and the memory of building the pyramid and of one lookup, on one thread.
LookupCost lookup_cost(const std::string& flow, std::int64_t rows, std::int64_t cols,
                       std::int64_t channels, std::int64_t most_bytes) {
  const at::Tensor map = at::randn({1, channels, rows, cols});
  const at::Tensor coords = test::lookup_positions(flow, 1, rows, cols);
  static std::int64_t flops;
  flops = 0;
  const auto count = [](const at::RecordFunction& call) -> std::unique_ptr<at::ObserverContext> {
    if (std::string_view(call.name()) == "aten::bmm") {
      flops += 2 * call.inputs()[0].toTensor().numel() * call.inputs()[1].toTensor().size(2);
    }
    return nullptr;
  };
  const int threads = at::get_num_threads();
  at::set_num_threads(1);
  const auto handle =
      at::addThreadLocalCallback(at::RecordFunctionCallback(count).needsInputs(true));
  const auto memory = std::make_shared<PeakMemory>();
  const c10::DebugInfoGuard guard(c10::DebugInfoKind::PROFILER_STATE, memory);
  Correlation(map, map, kLevels, kRadius, most_bytes).lookup(coords);
  at::removeCallback(handle);
  at::set_num_threads(threads);
  return {flops, memory->peak};
}

class CorrelationPatches : public testing::TestWithParam<std::string> {
  void SetUp() override { torch::manual_seed(1); }
};

TEST_P(CorrelationPatches, EqualTheWholeVolume) {
  using Case = std::array<std::int64_t, 4>;
  for (const auto& [batch, rows, cols, radius] :
       {Case{1, 8, 8, 4}, Case{1, 32, 48, 4}, Case{3, 17, 27, 4}, Case{2, 41, 9, 3}}) {
    const at::Tensor maps = at::randn({2, batch, 24, rows, cols});
    const at::Tensor coords = test::lookup_positions(GetParam(), batch, rows, cols);
    const at::Tensor whole =
        Correlation(maps[0], maps[1], kLevels, radius, kWholeVolume).lookup(coords);
    const at::Tensor patches =
        Correlation(maps[0], maps[1], kLevels, radius, kInPatches).lookup(coords);
    ASSERT_EQ(patches.sizes(), whole.sizes());
    EXPECT_GT(whole.abs().max().item<double>(), 1);
    EXPECT_LT((patches - whole).abs().max().item<double>(), 1e-4) << coords.sizes();
    const at::Tensor outside = ~(coords.abs() < 500).all(1, /*keepdim=*/true);
    EXPECT_FALSE((patches * outside).any().item<bool>()) << coords.sizes();
  }
}

TEST_P(CorrelationPatches, TakeBoundedMemoryAndWorkPerQuery) {
  constexpr std::int64_t rows = 64, cols = 96, channels = 64;
  const LookupCost cost = lookup_cost(GetParam(), rows, cols, channels, kInPatches);
  // A query's result has 1.3 kB. Its share of the volume has 8,160 products, or 33 kB.
  EXPECT_GT(cost.peak_bytes / (rows * cols), 1300);
  EXPECT_LT(cost.peak_bytes / (rows * cols), 5000);
  EXPECT_LT(cost.flops / (2 * channels * rows * cols), GetParam() == "smooth" ? 1050 : 1450);
}

INSTANTIATE_TEST_SUITE_P(, CorrelationPatches, testing::ValuesIn(test::kFlowKinds),
                         [](const auto& flow) { return flow.param; });

TEST(CorrelationWork, At1440pIsAtMostFiveTimesThatAt720p) {
  const auto flops = [](std::int64_t width, std::int64_t height) {
    return lookup_cost("smooth", height / 8, width / 8, 4, RaftOptions().most_corr_bytes).flops;
  };
  const std::int64_t small = flops(1280, 720), large = flops(2560, 1440);
  EXPECT_GT(large, 3 * small);
  EXPECT_LE(large, 5 * small);
}

}  // namespace
}  // namespace oasis::flow
