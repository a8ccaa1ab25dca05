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

/// Whether an earlier release recorded the filters of `work` with another text in `stored`.
bool has_equivalent_filters(Journal::Record stored, Journal::Facts work);

/// If an earlier release began the job of `record`, sets a warning, and changes `choices` so that
/// the remaining frames fit the stored parts: no frame is lost or repeated, and the size, pixel
/// format, codec and file names stay. `choices` must have the requested `reading`.
void fit_older_parts(const FileOptions& options, Journal::Record record, EarlierChoices& choices);

}  // namespace oasis::jobs
