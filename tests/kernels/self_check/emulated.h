#pragma once

#include <c10/util/ScopeExit.h>

#include <stdexcept>
#include <type_traits>

namespace oasis {

/// What `kernel_enabled` returns in this program. While it is false, the layers use their CPU
/// loops.
inline bool kernels_are_emulated = false;

/// Calls a `try_` function with the emulated kernels enabled, and unwraps an optional result.
template <class Function, class... Arguments>
auto emulated(const Function& function, const Arguments&... arguments) {
  kernels_are_emulated = true;
  const auto done = c10::make_scope_exit([] { kernels_are_emulated = false; });
  auto result = function(arguments...);
  if constexpr (requires { result.has_value(); }) {
    if (!result) throw std::logic_error("the kernel declined its inputs");
    return *result;
  } else {
    return result;
  }
}

}  // namespace oasis
