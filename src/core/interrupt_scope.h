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

/// Keeps Ctrl-C from aborting a training step, so that the run can finish the step and save.
///
/// While a `GracefulStop` exists, `work_step` does not throw. A user's loss may also call the
/// library, as with `ov.upscale`, which opens an `InterruptScope`. Inside such a scope,
/// `throw_if_interrupted` does not throw either, and the signal stays pending for the trainer.
/// Defined in interrupt.cpp.
class GracefulStop {
 public:
  GracefulStop();
  GracefulStop(const GracefulStop&) = delete;
  GracefulStop& operator=(const GracefulStop&) = delete;
  ~GracefulStop();

  static bool exists();
};

}  // namespace oasis
