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
#include <map>
#include <regex>
#include <set>
#include <string>

#include "frame_ops/cuda/check_kernel.h"
#include "launch_faults.h"
#include "nn/cuda/kernel_device.h"
#include "support/paths.h"

C10_DECLARE_bool(caffe2_cpu_allocator_do_junk_fill);

namespace oasis::nn {
namespace {

using kernels::emulation::launch_faults;

constexpr GpuLimits kH200{132, 227 * 1024};
constexpr GpuLimits kRtx3060{28, 99 * 1024};
GpuLimits emulated_gpu = kH200;

/// Maps the name of every launch in kernels/ to the kernel whose self-check must cover it.
const std::map<std::string, CudaKernel> kLaunches = {
    {"modulated_norm", CudaKernel::modulated_norm},
    {"modulated_norm_backward", CudaKernel::modulated_norm},
    {"norm_rope", CudaKernel::norm_rope},
    {"norm_rope_backward", CudaKernel::norm_rope},
    {"gated_residual", CudaKernel::gated_residual},
    {"gated_residual_backward", CudaKernel::gated_residual},
    {"gelu", CudaKernel::gelu},
    {"norm_silu", CudaKernel::norm_silu},
    {"norm_silu_backward", CudaKernel::norm_silu},
    {"biased_residual", CudaKernel::biased_residual},
    {"winograd_input", CudaKernel::temporal_winograd},
    {"winograd_between", CudaKernel::temporal_winograd},
    {"winograd_output", CudaKernel::temporal_winograd},
    {"window_forward_plain", CudaKernel::window_attention},
    {"window_dq_plain", CudaKernel::window_attention},
    {"window_dk_dv_plain", CudaKernel::window_attention},
    {"window_delta", CudaKernel::window_attention},
    {"window_forward", CudaKernel::window_attention},
    {"window_rolling", CudaKernel::window_attention},
    {"window_dq", CudaKernel::window_attention},
    {"window_dk_dv", CudaKernel::window_attention},
    {"block_attention", CudaKernel::block_attention},
    {"masked_forward", CudaKernel::masked_attention},
    {"masked_dq", CudaKernel::masked_attention},
    {"masked_dk_dv", CudaKernel::masked_attention},
    {"routing_cells_plain", CudaKernel::routing_cells},
    {"routing_cells_mma", CudaKernel::routing_cells},
    {"conv_epilogue", CudaKernel::conv_epilogue},
    {"pixel_shuffle", CudaKernel::pixel_shuffle},
    {"replace_non_finite", CudaKernel::overflow_guard},
    {"yuv_to_rgb", CudaKernel::yuv420},
    {"rgb_to_yuv", CudaKernel::yuv420},
    {"cell_errors", CudaKernel::color_fix},
    {"binomial_blur", CudaKernel::color_fix},
    {"add_cells", CudaKernel::color_fix},
    {"flow_reduce", CudaKernel::optical_flow},
    {"flow_descend", CudaKernel::optical_flow},
    {"flow_exchange", CudaKernel::optical_flow},
    {"flow_settle", CudaKernel::optical_flow},
    {"flow_densify", CudaKernel::optical_flow},
    {"flow_upscale", CudaKernel::optical_flow},
    {"stabiliser_luma", CudaKernel::stabiliser},
    {"stabiliser_past", CudaKernel::stabiliser},
    {"stabiliser_noise", CudaKernel::stabiliser},
    {"stabiliser_quartile", CudaKernel::stabiliser},
    {"stabiliser_trust", CudaKernel::stabiliser},
    {"stabiliser_blend", CudaKernel::stabiliser},
    {"stabiliser_gain", CudaKernel::stabiliser},
    {"stabiliser_excess", CudaKernel::stabiliser},
    {"stabiliser_finish", CudaKernel::stabiliser},
};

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
    const self_check::Deviation worst = frame_ops::check_any_kernel(kernel, c10::kCPU);
    RecordProperty(kernel_name(kernel), std::to_string(worst.ratio));
    if (kernel != CudaKernel::overflow_guard) {  // that kernel only copies values, so it is exact
      EXPECT_GT(worst.ratio, 0) << kernel_name(kernel) << ": nothing was compared";
    }
    EXPECT_LT(worst.ratio, 0.5) << kernel_name(kernel) << ", " << worst.description;
  }
};

TEST_F(EmulatedSelfCheck, EveryKernelPassesWithAMargin) {
  for (const NamedKernel& each : kCudaKernels) expect_ample_margin(each.kernel);
  for (const auto& [launch, kernel] : kLaunches) {
    EXPECT_THAT(launch_faults.launched, testing::Contains(launch));
  }
}

TEST_F(EmulatedSelfCheck, BlockAttentionPassesWithLittleSharedMemory) {
  emulated_gpu = kRtx3060;
  expect_ample_margin(CudaKernel::block_attention);
}

TEST_F(EmulatedSelfCheck, AFaultInAnyLaunchIsFound) {
  for (const auto& [launch, kernel] : kLaunches) {
    launch_faults.faulty = launch;
    const self_check::Deviation worst = frame_ops::check_any_kernel(kernel, c10::kCPU);
    EXPECT_FALSE(worst.acceptable()) << launch;
    const std::string first_dtype = kernel_group(kernel) == KernelGroup::frame ? "fp32" : "bf16";
    EXPECT_THAT(worst.description, testing::HasSubstr(" in " + first_dtype + ": element "))
        << launch;
  }
}

TEST_F(EmulatedSelfCheck, WindowFaultsBeyondTheFirstFramesAndRowsAreFound) {
  using enum kernels::emulation::WindowFault;
  for (const auto fault : {no_softmax_reset, wrong_segment_start, wrong_block_row}) {
    launch_faults.window = fault;
    EXPECT_GT(frame_ops::check_any_kernel(CudaKernel::window_attention, c10::kCPU).ratio, 5)
        << "fault " << static_cast<int>(fault)
        << " was missed, or CMakeLists.txt no longer finds the expression to plant it in";
  }
  launch_faults = {};
}

TEST_F(EmulatedSelfCheck, NoKernelIsMissingFromTheCheck) {
  const std::regex launch_call("\\blaunch\\(\\s*\"(\\w+)\"");
  std::set<std::string> found;
  for (const auto& file : std::filesystem::directory_iterator(test::source_dir() + "/kernels")) {
    if (file.path().extension() != ".cu") continue;
    std::string source;
    std::getline(std::ifstream(file.path()), source, '\0');
    found.insert(std::sregex_token_iterator(source.begin(), source.end(), launch_call, 1),
                 std::sregex_token_iterator());
  }
  EXPECT_EQ(found.size(), kLaunches.size());
  for (const std::string& launch : found) EXPECT_TRUE(kLaunches.contains(launch)) << launch;
}

TEST_F(EmulatedSelfCheck, LeavesTheRandomStateAndTheAutogradModeAlone) {
  const at::Tensor state = at::detail::getDefaultCPUGenerator().get_state();
  const double while_training = frame_ops::check_any_kernel(CudaKernel::norm_rope, c10::kCPU).ratio;
  EXPECT_TRUE(at::GradMode::is_enabled());
  EXPECT_FALSE(c10::InferenceMode::is_enabled());
  EXPECT_TRUE(at::equal(at::detail::getDefaultCPUGenerator().get_state(), state));
  const c10::InferenceMode inference;
  EXPECT_EQ(frame_ops::check_any_kernel(CudaKernel::norm_rope, c10::kCPU).ratio, while_training);
}

}  // namespace

bool on_kernel_card(const at::Tensor& x) { return x.is_cpu(); }

kernels::Stream kernel_stream(const at::Tensor&) { return nullptr; }

GpuLimits gpu_limits(const at::Tensor&) { return emulated_gpu; }

}  // namespace oasis::nn
