#include "model/weights_room.h"

#include <fmt/format.h>
#include <sys/sysinfo.h>

#include <string>

#include "core/format_size.h"
#include "core/gpu_memory.h"
#include "core/memory.h"
#include "core/precision.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

/// Includes swap, so that only what cannot work is refused. Returns 0 if the RAM is unknown.
std::int64_t free_ram_and_swap() {
  const std::int64_t ram = available_memory();
  struct sysinfo system {};
  if (ram == 0 || ::sysinfo(&system) != 0) return ram;
  return ram + static_cast<std::int64_t>(system.freeswap * system.mem_unit);
}

}  // namespace

void require_room_for_dit(std::int64_t parameters, const LoadOptions& options) {
  const c10::Device device = options.device;
  if (!device.is_cpu() && !device.is_cuda()) return;
  const auto bytes = parameters * static_cast<std::int64_t>(c10::elementSize(options.precision));
  const std::int64_t free = device.is_cpu() ? free_ram_and_swap() : free_vram(device).free;
  if (bytes <= free || (device.is_cpu() && free == 0)) return;

  const std::int64_t in_16_bits = 2 * parameters;
  const bool lacks_bf16 = device.is_cuda() && precision_from("", device) != at::kBFloat16;
  std::string remedy;
  if (in_16_bits < free) {
    remedy = fmt::format("--precision {}, which needs {}, ", lacks_bf16 ? "fp16" : "bf16",
                         format_size(in_16_bits));
  } else if (device.is_cuda() && in_16_bits < available_memory()) {
    remedy = "--device cpu --precision bf16, which is far slower, ";
  }
  throw Error(ExitCode::out_of_memory,
              fmt::format("the DiT's weights alone need {} in {}, but only {} of {} are free: use "
                          "{}{} with more free memory, or a smaller model",
                          format_size(bytes), precision_name(options.precision), format_size(free),
                          device.is_cpu() ? "RAM" : "VRAM", remedy,
                          device.is_cpu() ? "a machine" : "a GPU"));
}

}  // namespace oasis::model
