#pragma once

#include <string>

#include "jobs/plan/plan_fields.h"
#include "jobs/resume/journal.h"

// The fingerprints of release 2a1c1b8, which are recognised but never written. They are frozen: a
// new option changes nothing here. `values`: the requested fields that are not empty, by key. The
// result is empty if they hold one that the release did not have.
namespace oasis::jobs {

/// The mark of a finished output. The release left some options out of it, such as the precision;
/// if one of those is requested, its marks count only where outputs may not be overwritten.
std::string released_mark(const FileRequest& request, bool photo, const Journal::Facts& values);

/// The record of a distilled network, after the line of its teacher.
std::string released_student_record(const Journal::Facts& values);

}  // namespace oasis::jobs
