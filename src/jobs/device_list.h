#pragma once

#include <c10/core/Device.h>

#include <string>
#include <vector>

namespace oasis::jobs {

/// Returns the CPU and all usable GPUs.
std::vector<c10::Device> devices_here();

/// Parses "0,1", "cuda:0,cuda:1", "cpu,cpu" or "all" (the GPUs in `here`, or the CPU if there are
/// none). Throws `oasis::Error` (usage) for a device that is not in `here`, listing the available
/// ones, and for a mix of CPU and GPU.
std::vector<c10::Device> parse_device_list(const std::string& text,
                                           const std::vector<c10::Device>& here);

}  // namespace oasis::jobs
