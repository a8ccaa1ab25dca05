#pragma once

#include <ATen/core/dispatch/Dispatcher.h>

namespace values {

/// Replaces the arguments on the stack, whose tensors are on the CPU, by the results. Operators
/// that only CUDA has are computed by equivalents; results that they leave out are not written.
void compute_on_cpu(const c10::OperatorHandle& op, c10::Stack& stack);

}  // namespace values
