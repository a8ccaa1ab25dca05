#pragma once

#include <exception>
#include <functional>
#include <string>

namespace oasis::train {

/// Runs `work` and returns the first line of its exception's message, or an empty string on
/// success. It is meant for writing optional files, so that a full disk does not end the run. Do
/// not use it for collective operations.
inline std::string failure_of(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const std::exception& error) {
    const std::string text = error.what();
    return text.substr(0, text.find('\n'));
  }
}

}  // namespace oasis::train
