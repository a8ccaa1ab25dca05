#pragma once

namespace oasis {

/// Handles Ctrl-C when the library runs inside another program, such as Python. While a scope
/// exists on the main thread, SIGINT makes `throw_if_interrupted` throw, and also reaches that
/// program's own handler. The pending signal is cleared when the scope ends. Does nothing on other
/// threads, or if SIGINT has no handler. Defined in interrupt.cpp.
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
