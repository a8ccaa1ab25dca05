#pragma once

#include <map>
#include <string>

#include "config/config_node.h"

namespace oasis::train {

/// Returns the keys of a configuration, such as "optimizer.eps", with their values as written.
///
/// Up to version 0.4, stage1.yaml spelled out many defaults, and checkpoints and studies recorded
/// them. A configuration that trains OASIS gets those keys if it lacks them, so that it compares
/// equal to such a record.
std::map<std::string, std::string> stated_settings(const config::ConfigNode& root);

}  // namespace oasis::train
