#include <gtest/gtest.h>
#include <torch/types.h>

#include "flow/warp.h"
#include "mocked_gpu.h"

namespace oasis::flow {
namespace {

TEST(SamplerOnGpu, WarpTakesABatchThatCudnnRefuses) {
  const at::Tensor source = at::rand({65536, 1, 2, 2}), on_gpu = source.to(test::mocked_gpu());
  const at::Tensor zeros = at::zeros({65536, 2, 2, 2}, on_gpu.options());
  const auto by_cudnn = [&](std::int64_t batch) {
    return at::grid_sampler(on_gpu.narrow(0, 0, batch), zeros.narrow(0, 0, batch), 0, 0, true);
  };
  EXPECT_NO_THROW(by_cudnn(65535));
  EXPECT_THROW(by_cudnn(65536), c10::Error);
  EXPECT_TRUE(warp(on_gpu, zeros, WarpPadding::zeros, WarpFilter::bilinear).cpu().equal(source));
}

}  // namespace
}  // namespace oasis::flow
