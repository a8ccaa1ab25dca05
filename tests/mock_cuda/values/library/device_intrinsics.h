#pragma once

// Wraps the header of tests/kernels/emulation and replaces its `launch`. The replacement is never
// called, because the program's own host code launches the kernels. It is compiled only to keep
// each kernel in the library and to record its parameter types.
#define launch unused_launch
#include_next <device_intrinsics.h>
#undef launch

#include <utility>

#include "kernels.h"

namespace oasis::kernels {
namespace {

template <class T>
T read_argument(const void* source) {
  // Padding bytes may look like a pointer, so they are cleared before the check. This is done on a
  // copy, because GCC 12 clears too much in arrays.
  T cleared = *static_cast<const T*>(source);
  __builtin_clear_padding(&cleared);
  values::check_pointers(&cleared, alignof(T) >= 8 ? sizeof(T) / 8 : 0);
  return *static_cast<const T*>(source);
}

template <class... Parameters>
struct Signature {
  static std::function<void()> bind(void* kernel, void** arguments) {
    const std::tuple<Parameters...> copied{read_argument<Parameters>(*arguments++)...};
    return [=] { std::apply(reinterpret_cast<void (*)(Parameters...)>(kernel), copied); };
  }
  static inline const bool known =
      values::add_signature(__BASE_FILE__, typeid(void(Parameters...)), bind);
};

template <class... Parameters, class... Arguments>
void launch(const char*, const Index3&, int, int, Stream, void (*kernel)(Parameters...),
            Arguments...) {
  if (Signature<Parameters...>::known) values::keep(reinterpret_cast<void*>(kernel));
}

}  // namespace
}  // namespace oasis::kernels
