#pragma once

#include <cstring>
#include <string>

#include "oasis/core/error.h"

namespace oasis {

/// A failed operation on a file or folder. Its message is "`what`: REASON`advice`".
struct FileError : Error {
  FileError(const std::string& what, int error_number, const std::string& advice = "")
      : Error(what + ": " + std::strerror(error_number) + advice), number(error_number) {}

  int number;  ///< the `errno`

 protected:
  FileError(const FileError& cause, const std::string& advice)
      : Error(cause.what() + advice), number(cause.number) {}
};

}  // namespace oasis
