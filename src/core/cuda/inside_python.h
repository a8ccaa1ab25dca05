#pragma once

#include <dlfcn.h>

namespace oasis {

/// Whether this process is a Python interpreter, whose LibTorch belongs to the user's program.
inline bool inside_python() { return ::dlsym(RTLD_DEFAULT, "Py_IsInitialized") != nullptr; }

}  // namespace oasis
