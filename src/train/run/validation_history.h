#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

#include "train/run/training_log.h"

namespace oasis::train {

/// Returns the step of the first validation after the validation clips or their settings last
/// changed, or 0 if they never have. A change is detected from the scores of bicubic upscaling,
/// which depend on nothing else.
std::int64_t comparable_since(std::map<std::string, Curve> curves);

/// Renames the run's `best/`, whose score cannot be compared with that of `step`, and returns its
/// new path. Throws if it cannot be renamed.
std::filesystem::path set_best_aside(const std::filesystem::path& output, std::int64_t step);

}  // namespace oasis::train
