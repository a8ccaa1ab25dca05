#pragma once

#include <map>
#include <string>

#include "infer/run/fingerprint.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// Returns the current record of each model that may have written a batch's outputs: the
/// requested model, or else the user's default and all installed ones. The key is the model hash
/// that an output records (`model_of_mark`). Outputs with a version 1 mark record no hash, so the
/// requested or default model is also stored under the empty key.
std::map<std::string, infer::ModelRecord> known_settings(const FileOptions& options);

}  // namespace oasis::jobs
