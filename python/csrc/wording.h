#pragma once

#include <string>

#include "callbacks.h"
#include "oasis/core/error.h"

namespace oasis::python {

/// Replaces the programs' options in one of the library's messages with what the Python functions
/// have, such as `--resume` with `resume=True`. A command that names its program stays as it is,
/// since the package installs the programs.
std::string in_python_terms(const std::string& message);

/// Returns `work()`, and rewords the library's errors with `in_python_terms`. An exception in the
/// user's Python code keeps its type and traceback.
template <class Work>
auto with_python_terms(const Work& work) {
  try {
    return work();
  } catch (const Error& error) {
    rethrow_python_cause(error);
    throw Error(error.code(), in_python_terms(error.what()));
  }
}

}  // namespace oasis::python
