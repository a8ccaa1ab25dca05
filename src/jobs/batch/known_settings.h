#pragma once

#include <map>
#include <string>

#include "catalogue/settings_hash.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// Returns the current settings of the models that may have written a batch's outputs, by
/// `model_of_mark`: the named one, or else the user's default and all installed ones. Marks of
/// version 1 name no model, so the named or default model also has the empty key.
std::map<std::string, catalogue::SettingsHash> known_settings(const FileOptions& options);

}  // namespace oasis::jobs
