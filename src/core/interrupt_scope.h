#pragma once

namespace oasis {

/// Ctrl-C for the library inside another program, such as Python. While one exists on the main
/// thread, SIGINT makes `throw_if_interrupted` throw, and also reaches that program's own handler.
/// The signal is forgotten when the scope ends. Does nothing on other threads, or if SIGINT has no
/// handler. Defined in interrupt.cpp.
class InterruptScope {
 public:
  InterruptScope();
  InterruptScope(const InterruptScope&) = delete;
  InterruptScope& operator=(const InterruptScope&) = delete;
  ~InterruptScope();

 private:
  bool installed_ = false;
};

}  // namespace oasis
