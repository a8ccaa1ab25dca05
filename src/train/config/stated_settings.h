#pragma once

#include <map>
#include <string>

#include "config/config_node.h"

namespace oasis::train {

/// Returns the keys of a configuration, such as "optimizer.eps", with their values as written.
///
/// Up to version 0.4, stage1.yaml listed many defaults explicitly, so older checkpoints and studies
/// have recorded them. If the configuration trains an OASIS model, those defaults are added where
/// it omits them, so that a comparison with an older record finds no false changes.
std::map<std::string, std::string> stated_settings(const config::ConfigNode& root);

}  // namespace oasis::train
