#pragma once

#include <filesystem>
#include <map>
#include <string>

namespace oasis::jobs {

/// Migrates the journal of an earlier release, stored in `folder`: adds missing entries with the
/// values that release used, and converts the others to the current format. `settled` holds the
/// run's automatic choices.
void complete_journal(const std::filesystem::path& folder, std::map<std::string, std::string>& work,
                      std::map<std::string, std::string>& settled);

/// Returns the default codec of the releases that did not record their codec. `today` is the codec
/// that a new job would choose.
std::string released_default_codec(const std::string& today);

}  // namespace oasis::jobs
