#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace oasis::report {

/// Steps and values of one name, in order of steps.
using Curve = std::vector<std::pair<std::int64_t, double>>;

/// The first line of a training run's log.csv.
inline constexpr const char* kLogHeader = "step,name,value";

/// All curves of `<output>/log.csv` so far, by name.
std::map<std::string, Curve> read_curves(const std::filesystem::path& output);

/// Replaces each `stretch` consecutive points by their mean, at the last of their steps.
Curve mean_over_stretches(const Curve& curve, std::size_t stretch);

}  // namespace oasis::report
