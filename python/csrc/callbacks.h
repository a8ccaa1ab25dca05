#pragma once

#include <ATen/core/stack.h>

#include <exception>
#include <string>

#include "oasis/core/error.h"

// C++ calls Python functions through torch's dispatcher, so it needs no Python headers.
namespace oasis::python {

/// Calls the function that the package has registered as the `callback` `name`, and returns its
/// results. Any thread may call this; the dispatcher takes the GIL. A Python exception arrives as a
/// C++ exception, which becomes the original again if it reaches Python.
torch::jit::Stack call_python(const std::string& name, torch::jit::Stack arguments = {});

/// Throws the Python exception that is nested in `error`, if there is one.
void rethrow_python_cause(const Error& error);

/// Returns `work()`. If that throws an error that a Python exception has caused, throws the Python
/// exception instead, so that the user gets its type and traceback.
template <class Work>
auto with_python_errors(const Work& work) {
  try {
    return work();
  } catch (const Error& error) {
    rethrow_python_cause(error);
    throw;
  }
}

}  // namespace oasis::python
