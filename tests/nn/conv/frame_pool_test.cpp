#include "nn/conv/frame_pool.h"

#include <ATen/ATen.h>
#include <gtest/gtest.h>

namespace oasis::nn {
namespace {

constexpr std::int64_t kPooledElements = FramePool::kMinBytes / 4;

c10::weak_intrusive_ptr<c10::StorageImpl> storage_of(const at::Tensor& tensor) {
  return tensor.storage().getWeakStorageImpl();
}

TEST(FramePool, ReusesABufferOnlyWhenItsLastViewIsGone) {
  const FramePool pool;
  at::Tensor view = pooled_empty({2, kPooledElements / 2}, at::kFloat)[1];
  const auto first = storage_of(view);
  const at::Tensor second = pooled_empty({kPooledElements}, at::kFloat);
  EXPECT_FALSE(second.is_alias_of(view));
  view.reset();
  EXPECT_TRUE(storage_of(pooled_empty({kPooledElements}, at::kFloat)) == first);
}

TEST(FramePool, FreesItsUnusedBuffersBeforeItGrows) {
  const FramePool pool;
  const auto unused = storage_of(pooled_empty({kPooledElements}, at::kFloat));
  EXPECT_FALSE(unused.expired());
  pooled_empty({2 * kPooledElements}, at::kFloat);
  EXPECT_TRUE(unused.expired());
}

TEST(FramePool, KeepsNothingSmallAndNothingAfterItsEnd) {
  {
    const FramePool pool;
    const auto small = storage_of(pooled_empty({kPooledElements - 1}, at::kFloat));
    EXPECT_TRUE(small.expired());
  }
  const auto late = storage_of(pooled_empty({kPooledElements}, at::kFloat));
  EXPECT_TRUE(late.expired());
}

}  // namespace
}  // namespace oasis::nn
