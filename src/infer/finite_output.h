#pragma once

#include <cmath>

#include "model/user_code.h"
#include "oasis/core/error.h"

namespace oasis::infer {

/// Throws if `sum`, the sum of a model's output, is NaN or infinite. Such values would otherwise be
/// written as black or white pixels.
inline void require_finite_output(float sum) {
  if (std::isfinite(sum)) return;
  throw Error("the model's output is not finite (NaN or infinity): " + model::advice_on_hooks() +
              "try --precision fp32; if that is in use already, the weights are damaged or have "
              "diverged");
}

}  // namespace oasis::infer
