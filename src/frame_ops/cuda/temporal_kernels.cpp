#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>
#include <fmt/format.h>

#include <cstdint>

#include "frame_ops/cuda/check_kernel.h"
#include "frame_ops/custom_kernels.h"
#include "frame_ops/temporal/frame_arrays.h"
#include "frame_ops/temporal/inverse_search.h"
#include "frame_ops/temporal/stabilise_operators.h"
#include "kernels/optical_flow.h"
#include "kernels/stabiliser.h"
#include "kernels/stabiliser_math.h"
#include "nn/cuda/kernel_device.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

bool flow_kernels_take(const at::Tensor& here) {
  return here.scalar_type() == at::kFloat && here.dim() == 4 && here.size(1) == 1 &&
         here.size(0) <= kernels::kMostFlowPairs && here.size(2) >= kernels::kLeastFlowSide &&
         here.size(3) >= kernels::kLeastFlowSide;
}

}  // namespace

std::optional<at::Tensor> try_inverse_search(const at::Tensor& here, const at::Tensor& there,
                                             int reduction) {
  if (!flow_kernels_take(here) ||
      !any_kernel_enabled(nn::CudaKernel::optical_flow, here.device())) {
    return std::nullopt;
  }
  if (there.sizes() != here.sizes() || there.device() != here.device()) {
    throw Error("optical flow: both images must be float32 [N, 1, H, W] of one size and device");
  }
  const c10::DeviceGuard device(here.device());
  const at::Tensor from = here.contiguous(), to = there.contiguous();
  at::Tensor flow = at::empty({here.size(0), 2, here.size(2), here.size(3)}, here.options());
  kernels::FlowProblem problem;
  problem.reduction = reduction;
  problem.pairs = static_cast<int>(here.size(0));
  problem.height = static_cast<int>(here.size(2));
  problem.width = static_cast<int>(here.size(3));
  const at::Tensor workspace =
      at::empty({kernels::optical_flow_workspace(problem)}, here.options());
  problem.here = from.const_data_ptr<float>();
  problem.there = to.const_data_ptr<float>();
  problem.flow = flow.mutable_data_ptr<float>();
  problem.workspace = workspace.mutable_data_ptr<float>();
  kernels::optical_flow(problem, nn::kernel_stream(here));
  return flow;
}

std::optional<at::Tensor> try_luma_pair(const at::Tensor& first, const at::Tensor& second,
                                        std::int64_t height, std::int64_t width) {
  if (!any_kernel_enabled(nn::CudaKernel::stabiliser, first.device())) return std::nullopt;
  const c10::DeviceGuard device(first.device());
  const at::Tensor a = first.contiguous(), b = second.contiguous();
  at::Tensor luma = at::empty({2, 1, height, width}, first.options());
  kernels::luma_pair(planes_of(a), planes_of(b), luma.mutable_data_ptr<float>(),
                     static_cast<int>(height), static_cast<int>(width), nn::kernel_stream(first));
  return luma;
}

std::optional<StabiliserHistory> try_stabilise(const StabiliserHistory& history,
                                               const at::Tensor& source, const at::Tensor& upscaled,
                                               const at::Tensor& motion) {
  if (!stabiliser_kernels_take(source.device(), upscaled.size(2) / source.size(2))) {
    return std::nullopt;
  }
  const c10::DeviceGuard device(source.device());
  const FrameArrays arrays(history, source, upscaled, motion);
  kernels::stabilise(arrays.frame(), nn::kernel_stream(source));
  return arrays.result();
}

bool stabiliser_kernels_take(c10::Device device, std::int64_t scale) {
  return scale <= kernels::stabiliser::kMostKernelScale &&
         any_kernel_enabled(nn::CudaKernel::stabiliser, device);
}

namespace {

Operand float_operand(const Trial& trial, const at::Tensor& values) {
  const at::Tensor rounded = values.to(at::kFloat);
  return {rounded.to(at::kDouble), trial.upload(rounded)};
}

/// Returns random RGB whose 8-bit luma is an integer plus 0.25, so that the kernel and the
/// reference round it the same way.
Operand colours_off_ties(Trial& trial, at::IntArrayRef sizes) {
  namespace math = kernels::stabiliser;
  const at::Tensor rgb = 0.5 + 0.3 * trial.random(sizes).exact;
  const at::Tensor codes =
      255 * (math::kLumaRed * rgb[0] + math::kLumaGreen * rgb[1] + math::kLumaBlue * rgb[2]);
  return float_operand(trial, rgb + (codes.floor() + 0.25 - codes) / 255);
}

void check_stabiliser_at(Trial& trial, std::int64_t scale) {
  constexpr std::int64_t height = 11, width = 37;
  const auto normal = [&](std::int64_t channels, std::int64_t factor) {
    return trial.random({channels, factor * height, factor * width}).exact;
  };
  // The source frames differ by noise below `kMostNoise` and by a few large changes, so that the
  // history weight covers its whole range.
  const Operand old_source = float_operand(trial, 0.5 + 0.003 * normal(3, 1));
  const at::Tensor changes = 0.15 * (normal(1, 1) - 2).relu();
  const Operand source = float_operand(trial, 0.5 + 0.003 * normal(3, 1) + changes);
  const Operand old_output = float_operand(trial, 0.5 + 0.25 * normal(3, scale));
  // Keep the block means of the upscaled frame near the source, as in a network's output. Otherwise
  // `excess_error` loses precision to cancellation.
  const at::Tensor detail = 0.25 * normal(3, scale);
  const at::Tensor means = nn::self_check::repeated_pixels(at::avg_pool2d(detail, scale), scale);
  const Operand upscaled = float_operand(trial, 0.5 + detail - 0.97 * means);
  const Operand motion =
      float_operand(trial, at::linspace(-2, 2, width, at::kDouble) + 0.3 * normal(2, 1));
  const StabiliserHistory found =
      try_stabilise({old_source.on_device, old_output.on_device}, source.on_device,
                    upscaled.on_device, motion.on_device)
          .value_or(StabiliserHistory());
  const StabiliserHistory expected = stabilise_by_operators(
      {old_source.exact, old_output.exact}, source.exact, upscaled.exact, motion.exact);
  trial.expect(fmt::format("source average at scale {}", scale), found.source, expected.source);
  trial.expect(fmt::format("output at scale {}", scale), found.output, expected.output);
}

}  // namespace

void check_optical_flow(Trial& trial) {
  // This size gives two pyramid levels, both of which need padding.
  constexpr std::int64_t height = 45, width = 99, margin = 4;
  constexpr double tolerance = 0.02;  // in pixels
  const at::Tensor texture =
      128 + 40 * at::upsample_bicubic2d(trial.random({2, 1, 8, 16}).exact,
                                        {height + margin, width + margin}, /*align_corners=*/false);
  const auto window = [&](std::int64_t top, std::int64_t left) {
    return float_operand(trial, texture.slice(2, top, top + height).slice(3, left, left + width));
  };
  const Operand here = window(0, 3), there = window(1, 0);
  for (const int reduction : {1, 2}) {
    trial.expect_within("flow", try_inverse_search(here.on_device, there.on_device, reduction),
                        inverse_search_by_operators(here.exact, there.exact, reduction), tolerance);
  }
}

void check_stabiliser(Trial& trial) {
  const Operand first = colours_off_ties(trial, {3, 9, 35});
  const Operand second = colours_off_ties(trial, {3, 9, 35});
  trial.expect("luma", try_luma_pair(first.on_device, second.on_device, 12, 41),
               luma_pair_by_operators(first.exact, second.exact, 12, 41));
  for (const std::int64_t scale : {3, 4}) check_stabiliser_at(trial, scale);
}

}  // namespace oasis::frame_ops
