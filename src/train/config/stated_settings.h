#pragma once

#include <map>
#include <string>

#include "config/config_node.h"

namespace oasis::train {

/// Returns the keys of a configuration, such as "optimizer.eps", with their values as written.
///
/// For an OASIS model, also adds the default values that stage1.yaml listed up to version 0.4.
/// Older checkpoints recorded those, and would otherwise seem to have different settings.
std::map<std::string, std::string> stated_settings(const config::ConfigNode& root);

}  // namespace oasis::train
