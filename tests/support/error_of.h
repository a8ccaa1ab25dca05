#pragma once

#include <gtest/gtest.h>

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

/// The same, but an error with another exit code than `code` also fails the test.
template <typename Action>
std::string error_of(ExitCode code, const Action& action) {
  try {
    action();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), code) << error.what();
    return error.what();
  }
  return {};
}

}  // namespace oasis::test
