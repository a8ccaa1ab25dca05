#pragma once

#include <filesystem>
#include <string>

#include "config/config_node.h"

// How every program finds a degradation.
namespace oasis::config {

/// Returns "bicubic", "stage1", "stage2" or the path of a file. Other names are tried as a path, in
/// the bundled `configs/degrade/`, and beside `configuration`, the file that names the degradation.
/// Warns once if a different file beside it goes unused. Throws `oasis::Error` (usage).
std::string find_degradation(const std::string& name,
                             const std::filesystem::path& configuration = {});

/// Loads a degradation file, whose `base` may be a bundled degradation.
inline ConfigNode load_degradation(const std::filesystem::path& file) {
  return ConfigNode::load(file, {}, "degrade");
}

/// Returns the YAML text of the degradation that `find_degradation` has named, with its bases
/// merged in. It is empty for "bicubic", and for a stage whose bundled file is not installed.
std::string degradation_settings(const std::string& name);

}  // namespace oasis::config
