#pragma once

#include <set>
#include <string>

namespace oasis::kernels::emulation {

/// Records emulated kernel launches and injects faults. Kernels are identified by the name given to
/// `launch`.
struct LaunchFaults {
  std::set<std::string> launched;
  std::string faulty;  ///< the kernel with this name skips the blocks with the last x index
};

inline LaunchFaults launch_faults;

}  // namespace oasis::kernels::emulation
