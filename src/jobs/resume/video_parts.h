#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>
#include <vector>

#include "jobs/file_options.h"
#include "jobs/plan/job_plan.h"
#include "jobs/resume/journal.h"

namespace oasis::jobs {

/// Under which a video's journal keeps where its parts begin.
inline constexpr const char* kVideoParts = "film parts";

/// Frames `[first, end)` of a video that is planned as `parts`; 0: it is not.
struct PartSpan {
  std::int64_t first = 0;
  std::int64_t end = std::numeric_limits<std::int64_t>::max();
  int parts = 0;
};

/// Divides frames into `count` parts of about the same length: the number of each one's first
/// frame, and the number of frames. Parts begin at scene cuts, over which no model remembers
/// anything; `anywhere` allows other frames where no cut is near. Without it there may be fewer
/// parts.
std::vector<std::int64_t> divide_video(const media::NativeSource& frames,
                                       const media::ColorInfo& color, int count, bool anywhere);

/// What `kVideoParts` is for a new journal: empty, unless a video is to be planned. Reads all
/// frames.
std::string plan_video_parts(const FileOptions& options, const PlannedVideo& video);

/// What this run makes of a video with a journal; to join it, what the parts have left is brought
/// to where one run would have left it. Throws `oasis::Error`: `usage` if the video was begun in
/// another way; `failed` if parts are missing, which it names.
PartSpan frames_to_make(const FileOptions& options, const Journal& journal);

/// Where a part is made: a folder in the journal's, like that of a video of its own.
std::filesystem::path part_folder(const std::filesystem::path& journal, int part);

/// Notes that the part in `folder` is whole.
void finish_part(const std::filesystem::path& folder);

}  // namespace oasis::jobs
