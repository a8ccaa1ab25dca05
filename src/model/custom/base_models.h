#pragma once

#include <string>

// The factory of a custom model may load other models, which its result does not contain. Results
// and checkpoints record them as YAML: "bases: [{path: ..., hash: ...}]".
namespace oasis::model {

struct NetworkLoads;

/// Returns that record as one line, or an empty string if no network was loaded.
std::string record_bases(const NetworkLoads& observed);

/// Warns unless the YAML texts `saved` and `now` record the same models, at whichever paths. An
/// earlier release has no record, and gives no warning. `owner` names the result or checkpoint.
void warn_of_changed_bases(const std::string& saved, const std::string& now,
                           const std::string& owner);

/// Returns the hashes of the model folders that are now at the recorded paths.
std::string present_base_hashes(const std::string& saved);

}  // namespace oasis::model
