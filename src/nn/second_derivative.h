#pragma once

#include <ATen/core/grad_mode.h>

#include <string>

#include "oasis/core/error.h"

namespace oasis::nn {

/// Call this in the backward pass of an autograd function whose gradient is not differentiable.
/// Throws `oasis::Error` under `create_graph`, where that gradient would count as a constant.
inline void refuse_second_derivative(const char* what) {
  if (!at::GradMode::is_enabled()) return;
  throw Error(std::string(what) + " has no second derivative: call backward without create_graph");
}

}  // namespace oasis::nn
