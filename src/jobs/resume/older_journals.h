#pragma once

#include <filesystem>

#include "jobs/plan/plan_fields.h"
#include "jobs/resume/journal.h"

// Reads the journals of earlier releases.
namespace oasis::jobs {

/// Migrates the journal of an earlier release, stored in `folder`: adds missing entries with the
/// values that release used, and converts the others to the current format. `settled` holds the
/// run's automatic choices.
void complete_journal(const std::filesystem::path& folder, Journal::Facts& work,
                      Journal::Facts& settled);

/// If an earlier release began the job of `record`, changes `choices` so that its remaining frames
/// match the finished ones, and sets a warning. `choices` must have the requested `reading`.
void adopt_older_rules(const FileOptions& options, Journal::Record record, EarlierChoices& choices);

}  // namespace oasis::jobs
