#include "nn/conv/frame_pool.h"

#include <ATen/ATen.h>
#include <c10/util/ThreadLocalDebugInfo.h>
#include <gtest/gtest.h>
#include <sys/mman.h>

#include <memory>
#include <new>
#include <thread>
#include <vector>

namespace oasis::nn {
namespace {

constexpr std::int64_t kPooledElements = FramePool::kMinBytes / 4;

at::Tensor take_units(std::int64_t units) {
  return pooled_empty({units, kPooledElements}, at::kFloat);
}

/// New pages hold zeros, so a value that an earlier tensor wrote shows that its pages were reused.
std::int64_t count_of(float value, const at::Tensor& tensor) {
  return (tensor == value).sum().item<std::int64_t>();
}

bool is_mapped(void* page) { return msync(page, 1, MS_ASYNC) == 0; }

TEST(FramePool, ReusesPagesOnlyWhenTheirLastViewIsGone) {
  const FramePool pool;
  at::Tensor view = take_units(2).fill_(7)[1];
  const at::Tensor second = take_units(1);
  EXPECT_EQ(count_of(7, second), 0);
  EXPECT_EQ(count_of(7, view), kPooledElements);
  std::thread([&view] { view.reset(); }).join();
  EXPECT_EQ(count_of(7, take_units(2)), 2 * kPooledElements);
}

TEST(FramePool, SplitsAndJoinsFreedTensorsBeforeItGrows) {
  const FramePool pool;
  take_units(2).fill_(7);
  { const at::Tensor first = take_units(1).add_(1), second = take_units(1).add_(2); }
  const at::Tensor joined = take_units(3);
  EXPECT_EQ(count_of(8, joined), kPooledElements);
  EXPECT_EQ(count_of(9, joined), kPooledElements);
  EXPECT_EQ(count_of(0, joined), kPooledElements);
}

TEST(FramePool, ReturnsItsPagesAtItsEndButATensorMayOutliveIt) {
  at::Tensor survivor;
  void* freed = nullptr;
  {
    const FramePool pool;
    survivor = pooled_empty({kPooledElements + 1}, at::kFloat).fill_(7);
    freed = take_units(1).data_ptr();
    EXPECT_TRUE(is_mapped(freed));
  }
  EXPECT_FALSE(is_mapped(freed));
  EXPECT_EQ(count_of(7, survivor), kPooledElements + 1);
  freed = survivor.data_ptr();
  survivor.reset();
  EXPECT_FALSE(is_mapped(freed));
}

TEST(FramePool, ServesOnlyLargeTensorsWhileItExists) {
  const auto is_pooled = [](const at::Tensor& tensor) { return !tensor.storage().resizable(); };
  {
    const FramePool pool;
    EXPECT_TRUE(is_pooled(take_units(1)));
    EXPECT_TRUE(is_pooled(pooled_empty({kPooledElements + 1}, at::kBFloat16)));
    EXPECT_FALSE(is_pooled(pooled_empty({kPooledElements - 1}, at::kBFloat16)));
  }
  EXPECT_FALSE(is_pooled(take_units(1)));
}

TEST(FramePool, ReportsItsTensorsToAMemoryProfiler) {
  struct Profiler : c10::MemoryReportingInfoBase {
    void reportMemoryUsage(void*, std::int64_t size, std::size_t, std::size_t,
                           c10::Device) override {
      sizes.push_back(size);
    }
    bool memoryProfilingEnabled() const override { return true; }
    std::vector<std::int64_t> sizes;
  };
  const auto profiler = std::make_shared<Profiler>();
  const c10::DebugInfoGuard guard(c10::DebugInfoKind::PROFILER_STATE, profiler);
  const FramePool pool;
  take_units(1);
  EXPECT_EQ(profiler->sizes, (std::vector{FramePool::kMinBytes, -FramePool::kMinBytes}));
}

TEST(FramePool, ThrowsIfTheSystemHasNoRoom) {
  FramePool pool;
  EXPECT_THROW(pool.take(std::int64_t{1} << 58), std::bad_alloc);
}

}  // namespace
}  // namespace oasis::nn
