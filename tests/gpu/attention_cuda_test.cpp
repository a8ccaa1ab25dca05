// The tensors' side of the CUDA attention kernels. The kernels themselves are tested on the host
// (tests/kernels); what is here needs a GPU.
#include <ATen/record_function.h>
#include <gmock/gmock.h>
#include <torch/cuda.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <memory>
#include <string>
#include <vector>

#include "core/gpu_generation.h"
#include "nn/attention/dense_attention.h"
#include "nn/attention/routed_attention.h"
#include "nn/custom_kernels.h"

namespace oasis::nn {
namespace {

class AttentionOnGpu : public testing::Test {
 protected:
  void SetUp() override {
    if (!torch::cuda::is_available()) GTEST_SKIP() << "no GPU here";
  }
};

class AttentionOnAmpere : public AttentionOnGpu {
 protected:
  void SetUp() override {
    AttentionOnGpu::SetUp();
    if (!runs_tensor_core_kernels(c10::kCUDA)) GTEST_SKIP() << "needs compute capability 8.0";
  }
};

/// Largest difference of value and gradients between GPU and a float64 run on the CPU, relative to
/// the largest value.
double worst_difference(const TokenGrid& grid, const std::vector<std::string>& kinds,
                        at::ScalarType dtype, std::int64_t dim) {
  torch::manual_seed(1);
  const auto heads = static_cast<std::int64_t>(kinds.size());
  const auto packed = torch::randn({2, grid.count(), 3, heads, dim}).to(dtype);
  const auto weights = torch::randn({2, grid.count(), heads, dim}).to(dtype);
  const auto run = [&](const at::Tensor& x, const at::Tensor& w) {
    const auto leaf = x.detach().clone().requires_grad_();
    const auto out =
        routed_attention(leaf.select(2, 0), leaf.select(2, 1), leaf.select(2, 2), grid, kinds, {});
    (out * w).sum().backward();
    const at::NoGradGuard no_gradients;
    const auto again =
        routed_attention(leaf.select(2, 0), leaf.select(2, 1), leaf.select(2, 2), grid, kinds, {});
    EXPECT_TRUE(at::allclose(out.detach(), again, 1e-6, 1e-6)) << "with and without gradients";
    return at::cat({out.detach().flatten(), leaf.grad().flatten()}).cpu().to(at::kDouble);
  };
  const auto expected = run(packed.to(at::kDouble), weights.to(at::kDouble));
  const auto found = run(packed.cuda(), weights.cuda());
  return ((found - expected).abs().max() / expected.abs().max()).item<double>();
}

TEST_F(AttentionOnGpu, RoutedMatchesTheCpu) {
  const std::vector<std::string> kinds = {"global", "window", "window", "intra"};
  EXPECT_LT(worst_difference({3, 9, 13}, kinds, at::kBFloat16, 128), 2e-2);
  EXPECT_LT(worst_difference({3, 9, 13}, kinds, at::kHalf, 64), 3e-3);
  EXPECT_LT(worst_difference({3, 5, 6}, kinds, at::kFloat, 32), 1e-4);
}

/// Grids so large that A100 and H200 take the kernel that walks through the frames; in float32 the
/// plain kernel computes the same.
TEST_F(AttentionOnAmpere, WindowsOfLargeGridsMatchThePlainKernel) {
  torch::manual_seed(1);
  for (const TokenGrid& grid : {TokenGrid{9, 45, 80}, TokenGrid{5, 20, 40}}) {
    const auto packed = torch::randn({1, grid.count(), 3, 12, 128}, at::kCUDA).to(at::kBFloat16);
    const auto run = [&](const at::Tensor& x) {
      return window_attention_forward(x.select(2, 0), x.select(2, 1), x.select(2, 2), grid, {});
    };
    const auto found = run(packed), expected = run(packed.to(at::kFloat));
    EXPECT_LT((found.out - expected.out).abs().max().item<double>(), 2e-2);
    EXPECT_LT((found.lse - expected.lse).abs().max().item<double>(), 1e-3);
  }
}

/// cuDNN would compile a kernel for each, 0.4 s every time.
TEST_F(AttentionOnAmpere, ANewLengthOfClipsNeedsNoPreparation) {
  const c10::InferenceMode no_gradients;
  const auto x = torch::randn({1, 500, 12, 128}).to(at::kBFloat16).cuda();
  static std::vector<std::string> operators;
  const auto callback = at::addThreadLocalCallback(at::RecordFunctionCallback(
      [](const at::RecordFunction& call) -> std::unique_ptr<at::ObserverContext> {
        operators.emplace_back(call.name());
        return nullptr;
      }));
  dense_attention(x, x, x);
  at::removeCallback(callback);
  EXPECT_THAT(operators, testing::Contains("aten::_scaled_dot_product_flash_attention"));
}

TEST_F(AttentionOnAmpere, BlocksSeeTheKeysOfTheirLists) {
  torch::manual_seed(1);
  const auto random = [](std::int64_t blocks) {
    return torch::randn({blocks, 128, 3, 128}).to(at::kBFloat16);
  };
  const auto q = random(2), k = random(3), v = random(3);
  const auto chosen = torch::tensor({1, 0, 1, 0, 1, 0, 1, 1, 1, 0, 0, 1, 1, 1, 0, 1, 0, 0})
                          .to(at::kBool)
                          .view({3, 2, 3});
  const auto ends = chosen.sum(-1).flatten().cumsum(0);
  const auto parts = [](const at::Tensor& x) {
    return std::vector<at::Tensor>{x.narrow(0, 0, 1).cuda(), x.narrow(0, 1, 2).cuda()};
  };
  const auto found = try_block_attention(q.cuda(), parts(k), parts(v),
                                         at::constant_pad_nd(ends, {1, 0}).to(at::kInt).cuda(),
                                         chosen.nonzero().select(1, 2).to(at::kInt).cuda())
                         .value();
  const auto by_head = [](const at::Tensor& x) {
    return x.flatten(0, 1).transpose(0, 1).to(at::kDouble);
  };
  const auto expected =
      at::scaled_dot_product_attention(by_head(q), by_head(k), by_head(v),
                                       chosen.repeat_interleave(128, 1).repeat_interleave(128, 2));
  EXPECT_LT((by_head(found.cpu()) - expected).abs().max().item<double>(), 1e-2);
}

}  // namespace
}  // namespace oasis::nn
