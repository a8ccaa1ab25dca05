#pragma once

#include <filesystem>

#include "model/credit.h"

namespace oasis::convert {

/// Returns the name, licence and provenance to record for the weights in `file`. They come from the
/// catalogue entry with the same hash. If there is none, the model is named after the output
/// `folder` and has no licence. Non-empty fields of `stated`, which the user gave, take precedence.
model::Credit credit_of(const std::filesystem::path& file, const std::filesystem::path& folder,
                        const model::Credit& stated);

/// Logs a warning if a converted model has no licence.
void warn_of_licence(const std::filesystem::path& folder, const model::Credit& credit);

}  // namespace oasis::convert
