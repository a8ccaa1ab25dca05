#pragma once

#include <filesystem>

#include "model/credit.h"

namespace oasis::convert {

/// Returns the name, licence and provenance of the weights in `file`, looked up by hash in the
/// model catalogue. Unknown weights are named after the output `folder` and get no licence.
/// Non-empty fields of `stated` (the user's options) override the result.
model::Credit credit_of(const std::filesystem::path& file, const std::filesystem::path& folder,
                        const model::Credit& stated);

/// Logs a warning if a converted model has no licence.
void warn_of_licence(const std::filesystem::path& folder, const model::Credit& credit);

}  // namespace oasis::convert
