#pragma once

#include <filesystem>

#include "config/config_node.h"
#include "degrade/options.h"

namespace oasis::degrade {

/// Reads a `degradation` block over `defaults`; `pipeline`, if given, replaces the whole list, and
/// keys that its entries leave out are those of the first operator of the kind. Weights are divided
/// by their sum. Throws `Error` (usage) with file and line for unknown keys and names, ranges the
/// wrong way round and whatever else cannot be meant.
DegradationOptions read_options(const config::ConfigNode& block,
                                const DegradationOptions& defaults = default_options());

/// The block `degradation` of a file, such as `configs/degrade/stage1.yaml`.
DegradationOptions load_options(const std::filesystem::path& file);

/// Whether `name` is "stage1" or "stage2". The functions below take any other name for a file.
bool is_stage(const std::string& name);
DegradationOptions named_options(const std::string& name);

/// Identifies the values of a degradation and its bases, by name or as a flattened file.
std::uint32_t values_hash(const std::string& name);
std::uint32_t values_hash(const std::map<std::string, std::string>& values);

}  // namespace oasis::degrade
