#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>

namespace oasis::eval {

/// Releases up to 0.15.0 stored a result's settings, frames, step and inputs only as sentences.
/// This adds today's fields to such a `result`, which was read from `file`.
void add_fields_to_older_result(nlohmann::ordered_json& result, const std::filesystem::path& file);

/// Release 0.16.0 marked a registered metric by a hash of its code. This gives it today's mark.
void mark_older_registered_metrics(nlohmann::ordered_json& result);

}  // namespace oasis::eval
