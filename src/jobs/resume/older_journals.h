#pragma once

#include <filesystem>
#include <map>
#include <string>

namespace oasis::jobs {

/// Gives a journal of a released version the facts that later ones added, with the values by which
/// that version worked, and today's form to those that were written otherwise. What a run decided
/// is in `settled`. `folder`: of the journal.
void complete_journal(const std::filesystem::path& folder, std::map<std::string, std::string>& work,
                      std::map<std::string, std::string>& settled);

/// The default codec of the releases that did not record it, where a new job would choose `today`.
std::string released_default_codec(const std::string& today);

}  // namespace oasis::jobs
