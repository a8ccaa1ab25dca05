#pragma once

#include <string>

#include "oasis/core/error.h"

namespace oasis::test {

/// The message of the `oasis::Error` that `action` throws; empty if it throws none.
template <typename Action>
std::string error_of(const Action& action) {
  try {
    action();
  } catch (const Error& error) {
    return error.what();
  }
  return {};
}

}  // namespace oasis::test
