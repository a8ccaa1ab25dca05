#include "jobs/device_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "core/gpu_inventory.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {

std::vector<c10::Device> devices_here() {
  std::vector<c10::Device> here = {c10::kCPU};
  for (int i = 0; i < gpu_count(); ++i) {
    const c10::Device device = parse_device(fmt::format("cuda:{}", i));
    if (device.is_cuda()) here.push_back(device);
  }
  return here;
}

std::vector<c10::Device> parse_device_list(const std::string& text,
                                           const std::vector<c10::Device>& here) {
  if (text == "all") {
    if (here.size() > 1) return {here.begin() + 1, here.end()};
    if (const std::string note = missing_gpu_note(); !note.empty()) {
      log::warn("{} The CPU is used until then.", note);
    }
    return here;
  }
  std::vector<c10::Device> devices;
  std::istringstream names(text + ",");
  for (std::string name; std::getline(names, name, ',');) {
    const auto found = std::ranges::find_if(here, [&](c10::Device device) {
      return name == device.str() || "cuda:" + name == device.str();
    });
    if (found == here.end()) {
      std::vector<std::string> known(here.size());
      std::ranges::transform(here, known.begin(), &c10::Device::str);
      throw Error(
          ExitCode::usage,
          fmt::format(
              "--devices: \"{}\" is not available; available: {}; \"all\" selects every GPU", name,
              fmt::join(known, ", ")));
    }
    devices.push_back(*found);
    if (devices.front().type() != found->type()) {
      throw Error(ExitCode::usage, fmt::format("--devices {}: a CPU and a GPU produce slightly "
                                               "different frames; choose devices of one type",
                                               text));
    }
  }
  return devices;
}

}  // namespace oasis::jobs
