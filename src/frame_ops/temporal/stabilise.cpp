#include "frame_ops/temporal/stabilise.h"

#include <ATen/Parallel.h>
#include <ATen/ops/empty.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <functional>
#include <vector>

#include "frame_ops/custom_kernels.h"
#include "frame_ops/temporal/frame_arrays.h"
#include "frame_ops/temporal/stabilise_cpu.h"
#include "frame_ops/temporal/stabilise_operators.h"
#include "kernels/stabiliser_math.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

void in_parallel_bands(int rows, const std::function<void(int, int)>& work) {
  constexpr std::int64_t least_rows = 4;
  at::parallel_for(0, rows, least_rows, [&](std::int64_t begin, std::int64_t end) {
    work(static_cast<int>(begin), static_cast<int>(end));
  });
}

/// Throws unless `frame` has the expected shape and device. The CPU loops and the kernels index raw
/// memory, and a history may have been loaded from a file.
void require_frame(const char* name, const at::Tensor& frame, const at::Tensor& source,
                   std::int64_t channels, std::int64_t scale) {
  const std::vector<std::int64_t> sizes = {channels, scale * source.size(1),
                                           scale * source.size(2)};
  if (frame.sizes() == at::IntArrayRef(sizes) && frame.numel() > 0 &&
      frame.device() == source.device()) {
    return;
  }
  throw Error(fmt::format("stabiliser: {} is [{}] on {} instead of [{}] on {}", name,
                          fmt::join(frame.sizes(), ", "), frame.device().str(),
                          fmt::join(sizes, ", "), source.device().str()));
}

}  // namespace

at::Tensor luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                     std::int64_t width) {
  require_frame("the source", first, first, 3, 1);
  require_frame("the history's source", second, first, 3, 1);
  TORCH_CHECK(height >= first.size(1) && width >= first.size(2));
  if (auto fused = try_luma_pair(first, second, height, width)) return *fused;
  if (!first.is_cpu()) return luma_pair_by_operators(first, second, height, width);
  at::Tensor luma = at::empty({2, 1, height, width}, first.options());
  for (const std::int64_t i : {0, 1}) {
    const at::Tensor rgb = (i == 0 ? first : second).contiguous();
    luma_codes_cpu(planes_of(rgb), luma[i].mutable_data_ptr<float>(), static_cast<int>(height),
                   static_cast<int>(width));
  }
  return luma;
}

StabiliserHistory stabilise(const StabiliserHistory& history, const at::Tensor& source,
                            const at::Tensor& upscaled, const at::Tensor& motion) {
  require_frame("the source", source, source, 3, 1);
  const std::int64_t scale = upscaled.size(-1) / source.size(2);
  require_frame("the upscaled frame", upscaled, source, 3, scale);
  require_frame("the motion", motion, source, 2, 1);
  require_frame("the history's source", history.source, source, 3, 1);
  require_frame("the history's output", history.output, source, 3, scale);
  if (auto fused = try_stabilise(history, source, upscaled, motion)) return *fused;
  if (!source.is_cpu()) return stabilise_by_operators(history, source, upscaled, motion);
  const FrameArrays arrays(history, source, upscaled, motion);
  stabilise_cpu(arrays.frame(), in_parallel_bands);
  return arrays.result();
}

float noise_level(const at::Tensor& first, const at::Tensor& second) {
  TORCH_CHECK(first.is_cpu());
  require_frame("a frame", first, first, 3, 1);
  require_frame("a frame", second, first, 3, 1);
  const at::Tensor a = first.contiguous(), b = second.contiguous();
  const kernels::stabiliser::Planes planes = planes_of(a);
  std::vector<float> samples(
      static_cast<std::size_t>(kernels::stabiliser::noise_samples_along(planes.height)) *
      static_cast<std::size_t>(kernels::stabiliser::noise_samples_along(planes.width)));
  return noise_level_cpu(planes, planes_of(b), 2, samples.data(), in_parallel_bands);
}

bool stabilises_fused(c10::Device device, std::int64_t scale) {
  return device.is_cpu() || stabiliser_kernels_take(device, scale);
}

}  // namespace oasis::frame_ops
