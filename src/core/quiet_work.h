#pragma once

#include <string>
#include <utility>
#include <vector>

namespace oasis {

/// Lets one task run inside another without filling the terminal. While it exists, this thread's
/// log lines become debug messages, and a `Progress` that this thread creates draws nothing.
struct QuietWork {
  QuietWork() : outer_(std::exchange(current(), this)) {}
  ~QuietWork() { current() = outer_; }
  QuietWork(const QuietWork&) = delete;
  QuietWork& operator=(const QuietWork&) = delete;

  static QuietWork*& current() {
    thread_local QuietWork* innermost = nullptr;
    return innermost;
  }

  std::vector<std::string> warnings;  ///< the warnings so far, which the owner must report

 private:
  QuietWork* outer_;
};

}  // namespace oasis
