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
  bool defers_ = false;  ///< whether it was opened during a `GracefulStop`
};

/// Marks work that finishes its step and saves before it stops, such as a training run inside
/// Python. While one exists, `work_step` does not throw. The user's code may call the library again
/// during that work, so a new `InterruptScope` then leaves the signal pending, and keeps
/// `throw_if_interrupted` from throwing until the scope ends. Defined in interrupt.cpp.
class GracefulStop {
 public:
  GracefulStop();
  GracefulStop(const GracefulStop&) = delete;
  GracefulStop& operator=(const GracefulStop&) = delete;
  ~GracefulStop();

  static bool exists();
};

}  // namespace oasis
