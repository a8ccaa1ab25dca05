#include "train/loop/buffer_snapshot.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "mocked_gpu.h"

namespace oasis::train {
namespace {

TEST(BufferSnapshotOnGpu, BuffersOfAnyDtypeAndDevicePassThroughNccl) {
  const c10::Device gpu = test::mocked_gpu();
  Comm comm(nccl_group(c10::make_intrusive<c10d::HashStore>(), 0, 1, gpu));
  // The mask's three bytes leave the other buffers unaligned, and the count stays on the CPU.
  const at::Tensor mask = at::ones({3}, at::kBool), mean = at::randn({2, 5}).t();
  const nn::NamedTensors buffers = {
      {"mask", mask.to(gpu)}, {"mean", mean.to(gpu)}, {"count", at::full({}, -7, at::kLong)}};
  BufferSnapshot snapshot(buffers, gpu);
  for (const auto& [name, buffer] : buffers) buffer.zero_();
  snapshot.broadcast(comm);
  EXPECT_TRUE(buffers[0].second.cpu().equal(mask));
  EXPECT_TRUE(buffers[1].second.cpu().equal(mean));
  EXPECT_EQ(buffers[2].second.item<std::int64_t>(), -7);
}

}  // namespace
}  // namespace oasis::train
