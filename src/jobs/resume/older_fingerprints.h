#pragma once

#include <string>

#include "jobs/plan/plan_fields.h"
#include "jobs/resume/journal.h"

// The fingerprints of release 2a1c1b8, which are recognised but never written. They are frozen: a
// new option changes nothing here. `values` holds the non-empty requested fields by key. The result
// is empty if `values` has a field that the release did not have.
namespace oasis::jobs {

/// Returns the mark that the release stored in a finished output. The mark omitted some options,
/// such as the precision. If one of those is requested, it is accepted only without `--overwrite`.
std::string released_mark(const FileRequest& request, bool photo, const Journal::Facts& values);

/// Returns the release's record of a distilled network, without the line that names the teacher.
std::string released_student_record(const Journal::Facts& values);

}  // namespace oasis::jobs
