// A wrong reference or tolerance in the self-check would disable a good kernel on every GPU, and a
// lax one would let a bad kernel pass. Both are tested here with the emulated kernels.
#include <ATen/ATen.h>
#include <ATen/CPUGeneratorImpl.h>
#include <ATen/core/grad_mode.h>
#include <c10/core/InferenceMode.h>
#include <c10/util/Flags.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <string>

#include "emulated.h"
#include "frame_ops/cuda/check_kernel.h"
#include "launch_faults.h"
#include "nn/cuda/kernel_device.h"
#include "nn/cuda/kernel_gate.h"
#include "support/paths.h"

C10_DECLARE_bool(caffe2_cpu_allocator_do_junk_fill);

namespace oasis::nn {
namespace {

using kernels::emulation::launch_faults;

constexpr GpuLimits kH200{132, 227 * 1024};
constexpr GpuLimits kRtx3060{28, 99 * 1024};
GpuLimits emulated_gpu = kH200;

self_check::Deviation check(CudaKernel kernel) {
  return emulated(frame_ops::check_any_kernel, kernel, c10::kCPU);
}

/// Returns the name of every launch in kernels/.
std::set<std::string> launches_in_sources() {
  const std::regex launch_call("\\blaunch\\(\\s*\"(\\w+)\"");
  std::set<std::string> found;
  for (const auto& file : std::filesystem::directory_iterator(test::source_dir() + "/kernels")) {
    if (file.path().extension() != ".cu") continue;
    std::string source;
    std::getline(std::ifstream(file.path()), source, '\0');
    found.insert(std::sregex_token_iterator(source.begin(), source.end(), launch_call, 1),
                 std::sregex_token_iterator());
  }
  return found;
}

class EmulatedSelfCheck : public testing::Test {
 protected:
  void SetUp() override {
    launch_faults = {};
    emulated_gpu = kH200;
    // Fill new memory with junk. Otherwise the output of a skipped block could still hold the
    // correct results of an earlier test.
    FLAGS_caffe2_cpu_allocator_do_junk_fill = true;
  }

  /// Half the tolerance is left for a real GPU, whose tensor cores round sums differently.
  static void expect_ample_margin(CudaKernel kernel) {
    const self_check::Deviation worst = check(kernel);
    RecordProperty(kernel_name(kernel), std::to_string(worst.ratio));
    if (kernel != CudaKernel::overflow_guard) {  // that kernel only copies values, so it is exact
      EXPECT_GT(worst.ratio, 0) << kernel_name(kernel) << ": nothing was compared";
    }
    EXPECT_LT(worst.ratio, 0.5) << kernel_name(kernel) << ", " << worst.description;
  }
};

TEST_F(EmulatedSelfCheck, EveryKernelPassesWithAMarginAndNoLaunchIsMissing) {
  for (const KernelRecord& each : kCudaKernels) expect_ample_margin(each.kernel);
  std::set<std::string> expected = launches_in_sources();
  expected.erase("routing_cells_mma");  // src/nn/cuda/routing_cells.cpp says why it is unused.
  EXPECT_THAT(launch_faults.launched, testing::ContainerEq(expected));
}

TEST_F(EmulatedSelfCheck, BlockAttentionPassesWithLittleSharedMemory) {
  emulated_gpu = kRtx3060;
  expect_ample_margin(CudaKernel::block_attention);
}

TEST_F(EmulatedSelfCheck, AFaultInAnyLaunchIsFound) {
  for (const KernelRecord& each : kCudaKernels) {
    launch_faults = {};
    check(each.kernel);
    const std::set<std::string> launches = launch_faults.launched;
    const std::string first_dtype = each.group == KernelGroup::frame ? "fp32" : "bf16";
    for (const std::string& launch : launches) {
      launch_faults.faulty = launch;
      const self_check::Deviation worst = check(each.kernel);
      EXPECT_FALSE(worst.acceptable()) << launch;
      EXPECT_THAT(worst.description, testing::HasSubstr(" in " + first_dtype + ": element "))
          << launch;
    }
  }
}

TEST_F(EmulatedSelfCheck, WindowFaultsBeyondTheFirstFramesAndRowsAreFound) {
  using enum kernels::emulation::WindowFault;
  for (const auto fault : {no_softmax_reset, wrong_segment_start, wrong_block_row}) {
    launch_faults.window = fault;
    EXPECT_GT(check(CudaKernel::window_attention).ratio, 5)
        << "fault " << static_cast<int>(fault)
        << " was missed, or CMakeLists.txt no longer finds the expression to plant it in";
  }
  launch_faults = {};
}

TEST_F(EmulatedSelfCheck, LeavesTheRandomStateAndTheAutogradModeAlone) {
  const at::Tensor state = at::detail::getDefaultCPUGenerator().get_state();
  const double while_training = check(CudaKernel::norm_rope).ratio;
  EXPECT_TRUE(at::GradMode::is_enabled());
  EXPECT_FALSE(c10::InferenceMode::is_enabled());
  EXPECT_TRUE(at::equal(at::detail::getDefaultCPUGenerator().get_state(), state));
  const c10::InferenceMode inference;
  EXPECT_EQ(check(CudaKernel::norm_rope).ratio, while_training);
}

}  // namespace

bool kernel_enabled(CudaKernel, c10::Device, const KernelChecks&) { return kernels_are_emulated; }

std::string recheck_kernels(c10::Device, const KernelChecks&) { return {}; }

bool on_kernel_card(const at::Tensor& x) { return x.is_cpu(); }

kernels::Stream kernel_stream(const at::Tensor&) { return nullptr; }

GpuLimits gpu_limits(const at::Tensor&) { return emulated_gpu; }

}  // namespace oasis::nn
