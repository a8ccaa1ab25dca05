#pragma once

#include <string>

#include "config/yaml_tree.h"

namespace oasis::config {

/// The mapping `own` with what only `base` has, in nested mappings as well. Neither is changed.
YamlPointer inherit(const YamlValue& own, const YamlValue& base, const std::string& path = "");

/// Puts the value of "a.b=c" into `root`, and creates the mappings on its way that are absent or
/// empty. Errors about what it adds name the `--set`.
void apply_override(YamlValue& root, const std::string& assignment);

}  // namespace oasis::config
