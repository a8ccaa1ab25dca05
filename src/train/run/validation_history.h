#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "train/run/training_log.h"

namespace oasis::train {

/// The logged sum of the validation clips' weights, each from 0 if it is flat to 1 if it has
/// detail. Releases up to 0.5.0 did not log it.
constexpr const char* kValidationWeight = "validation/weight";
/// Below this weight, a clip is too flat to tell two models apart.
constexpr double kFlatWeight = 0.01;

/// Returns the step of the first validation after the validation clips or their settings last
/// changed, or 0 if they never have. A change is detected from the scores of bicubic upscaling,
/// which depend on nothing else.
std::int64_t comparable_since(std::map<std::string, Curve> curves);

}  // namespace oasis::train
