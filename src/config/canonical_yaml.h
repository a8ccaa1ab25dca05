#pragma once

#include <string>

#include "config/yaml_tree.h"

namespace oasis::config {

/// Serialises `value` so that its style, the order of its keys and the format of its numbers do not
/// matter. Stored work holds hashes of this text, so it must not change.
std::string canonical_yaml(const YamlValue& value);

}  // namespace oasis::config
