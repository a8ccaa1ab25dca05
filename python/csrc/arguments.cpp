#include "arguments.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <cstdint>
#include <mutex>

#include "core/cuda_runtime.h"
#include "oasis/core/log.h"

namespace oasis::python {
namespace {

void check_range(const char* name, const at::Tensor& clip) {
  const auto count = [](const at::Tensor& mask) {
    return at::count_nonzero(mask).item<std::int64_t>();
  };
  std::int64_t below = 0, above = 0;
  for (const at::Tensor& frame : clip.detach().unbind()) {  // A mask of the whole clip is large.
    below += count(frame < -0.25);
    above += count(frame > 1.25);
  }
  TORCH_CHECK_VALUE(10 * (below + above) < clip.numel(), name, " must be in [0, 1], but ",
                    100 * (below + above) / clip.numel(), "% of its values are far outside: for ",
                    below > above ? fmt::format("values in [-1, 1], pass ({} + 1) / 2", name)
                                  : fmt::format("values in [0, 255], pass {} / 255", name));
}

}  // namespace

void check_device(const char* name, c10::Device device) {
  TORCH_CHECK_VALUE(device.is_cpu() || device.is_cuda(), name, " must be on the CPU or a CUDA GPU",
                    ", not on ", device);
  if (device.is_cpu() || built_with_cuda()) return;
  TORCH_CHECK_VALUE(at::hasCUDA(), name, " is on ", device, ", but torch finds no GPU");
  static std::once_flag once;
  std::call_once(once, [] {
    log::warn(
        "oasis-vsr was built without its CUDA kernels, and uses torch's slower operators on the "
        "GPU. With a torch and a toolkit for CUDA 13, reinstall it with OASIS_WITH_CUDA=ON");
  });
}

void check_clip(const char* name, const at::Tensor& clip) {
  TORCH_CHECK_VALUE(clip.dim() == 4 && clip.size(1) == 3 && clip.numel() > 0, name,
                    " must have the shape [frames, 3, H, W] and not be empty, but has ",
                    clip.sizes());
  TORCH_CHECK_TYPE(clip.is_floating_point() || clip.scalar_type() == at::kByte, name,
                   " must be uint8 or floating point, not ", clip.scalar_type());
  check_device(name, clip.device());
  if (clip.is_floating_point()) check_range(name, clip);
}

bool has_nan(const at::Tensor& clip) {
  return clip.is_floating_point() && clip.isnan().any().item<bool>();
}

at::Tensor unit_range_on_cpu(const at::Tensor& frames) {
  const at::Tensor values = frames.detach().cpu().to(at::kFloat).contiguous();
  return frames.scalar_type() == at::kByte ? values / 255.0 : values.clamp(0, 1);
}

at::Tensor converted_like(const at::Tensor& frames, const at::Tensor& like) {
  const at::Tensor values = like.scalar_type() == at::kByte ? (frames * 255.0).round() : frames;
  return values.to(like.device(), like.scalar_type()).contiguous();
}

}  // namespace oasis::python
