#pragma once

#include <cstdint>

namespace oasis {

/// Networks call this in each layer. It increments a counter, from which a program can show the
/// progress of a long computation. After `leave_work_when_interrupted`, it also calls
/// `throw_if_interrupted`.
void work_step();

/// Returns the number of calls of `work_step` so far, on all threads.
std::int64_t work_steps();

/// Makes `work_step` throw on an interrupt. Use it in programs that have nothing to save first.
void leave_work_when_interrupted();

}  // namespace oasis
