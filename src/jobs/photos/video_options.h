#pragma once

#include <string>
#include <vector>

#include "jobs/batch/file_plan.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// Throws `oasis::Error` (usage) if a run of only photos has an option that asks for another result
/// than photos can give.
void refuse_video_options(const FileOptions& options);

/// Returns a warning for each option that has no effect on the photos among `jobs`. If the batch
/// also has videos, options that only concern their encoding or processing are not reported.
std::vector<std::string> warnings_about_video_options(const std::vector<FileJob>& jobs,
                                                      const FileOptions& options);

}  // namespace oasis::jobs
