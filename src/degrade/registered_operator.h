#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "degrade/plan.h"
#include "oasis/degrade/operator.h"

// Operators that a user's program adds with `register_operator`.
namespace oasis::degrade {

struct RegisteredFunction {
  Operator apply;
};

/// Returns the factory of `name`, which is in lower case, or an empty function.
OperatorFactory find_operator(const std::string& name);

/// The names of the built-in operators, and then those of the registered ones.
std::vector<std::string> known_operators();

/// Calls `work`, and puts the operator's name in front of any error. The original exception is
/// nested in the new one.
void with_operator_name(const std::string& name, const std::function<void()>& work);

/// Applies the operator that is number `instance` of the pipeline, and checks its result. Both
/// clips are on the scale 0..255. If `keeps_size` is true, a result of another size is an error.
Frames run_registered(const RegisteredPlan& plan, const Frames& frames, const RandomSource& source,
                      std::uint32_t instance, bool keeps_size);

}  // namespace oasis::degrade
