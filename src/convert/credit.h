#pragma once

#include <filesystem>

#include "model/credit.h"

namespace oasis::convert {

/// Returns the attribution for the weights in `file`: that of the catalogue entry with the same
/// hash, or else that of unknown weights. Non-empty fields of `stated` take precedence.
model::Credit credit_of(const std::filesystem::path& file, const std::filesystem::path& folder,
                        const model::Credit& stated);

/// Logs a warning if a converted model has no licence.
void warn_of_licence(const std::filesystem::path& folder, const model::Credit& credit);

}  // namespace oasis::convert
