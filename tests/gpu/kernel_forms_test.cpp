// Runs each kernel through the layer that uses it, and compares the result with that layer's
// fallback. These are the two forms that `oasis-bench kernels` times. The tolerance is wide,
// because the plain form may round to 16 bits at every step or use TF32; the self-check has the
// tight ones.
#include <gtest/gtest.h>
#include <torch/cuda.h>
#include <torch/utils.h>

#include <cstddef>
#include <string>

#include "bench/kernel_work.h"
#include "core/gpu_generation.h"
#include "frame_ops/custom_kernels.h"

namespace oasis::bench {
namespace {

void expect_equal_forms(nn::CudaKernel kernel, const WorkOptions& options) {
  SCOPED_TRACE(testing::Message() << options.precision << (options.backward ? ", backward" : ""));
  const auto run = [&] {
    torch::manual_seed(3);
    Tensors results = make_kernel_work(kernel, options).run();
    for (at::Tensor& result : results) result = result.cpu().to(at::kDouble);
    return results;
  };
  const Tensors fused = run();
  const auto off = switch_off(kernel);
  const Tensors plain = run();
  for (std::size_t i = 0; i < plain.size(); ++i) {
    const at::Tensor error = (fused[i] - plain[i]).square().mean().sqrt() / plain[i].std();
    EXPECT_LT(error.item<double>(), 2e-2) << "result " << i;
  }
}

class KernelOnGpu : public testing::TestWithParam<nn::KernelRecord> {};

TEST_P(KernelOnGpu, AgreesWithItsPlainForm) {
  if (!torch::cuda::is_available()) GTEST_SKIP() << "no GPU here";
  const nn::KernelRecord& record = GetParam();
  if (!frame_ops::any_kernel_enabled(record.kernel, c10::kCUDA)) {
    GTEST_SKIP() << "not enabled on this GPU; SelfCheckOnGpu reports a kernel that failed";
  }
  for (const at::ScalarType dtype : {at::kFloat, at::kHalf, at::kBFloat16}) {
    if (dtype == at::kBFloat16 && !runs_tensor_core_kernels(c10::kCUDA)) break;
    expect_equal_forms(record.kernel, {.device = c10::kCUDA, .precision = dtype});
    if (record.has_backward) {
      expect_equal_forms(record.kernel,
                         {.device = c10::kCUDA, .precision = dtype, .backward = true});
    }
    if (record.group == nn::KernelGroup::frame) break;
  }
}

INSTANTIATE_TEST_SUITE_P(Table, KernelOnGpu, testing::ValuesIn(nn::kCudaKernels),
                         [](const auto& each) { return std::string(each.param.name); });

}  // namespace
}  // namespace oasis::bench
