#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "oasis/core/error.h"

namespace oasis::fuzz {

/// Runs one step of a target. Returns false if the step refused its input with `oasis::Error`.
template <typename Step>
bool accepts(const Step& step) {
  try {
    step();
    return true;
  } catch (const Error&) {
    return false;
  }
}

/// Reports a finding unless a property of the parser's result holds.
void require(bool holds, const char* property);

/// Removes and returns the part of `input` before its first form feed; all of it if it has none.
std::string_view next_part(std::string_view& input);

/// Writes a file into this process's temporary folder, which is removed at exit.
std::filesystem::path scratch_file(const std::string& name, std::string_view bytes);

/// Reads a byte, so that AddressSanitizer checks its address.
void touch(const void* byte);

}  // namespace oasis::fuzz
