#pragma once

#include <set>
#include <string>

namespace oasis::kernels::emulation {

/// The faults that CMakeLists.txt plants in copies of the window kernels' sources.
enum class WindowFault { none, no_softmax_reset, wrong_segment_start, wrong_block_row };

/// Records emulated kernel launches and injects faults. Kernels are identified by the name given to
/// `launch`.
struct LaunchFaults {
  std::set<std::string> launched;
  std::string faulty;  ///< the kernel with this name skips the blocks with the last x index
  WindowFault window = WindowFault::none;
};

inline LaunchFaults launch_faults;

}  // namespace oasis::kernels::emulation
