#pragma once

#include <string>

/// Absolute paths of this checkout and build. Only paths.cpp contains them, so the compiler cache
/// can share all other objects of the tests between checkouts.
namespace oasis::test {

std::string source_dir();
std::string build_dir();

/// The folder of the programs.
std::string bin_dir();

/// The files of earlier releases, as the build restores them from tests/compat.
std::string compat_dir();

/// The library that is built from support/preload/NAME.cpp.
std::string preload_library(const std::string& name);

}  // namespace oasis::test
