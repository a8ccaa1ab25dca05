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

/// The journal key that stores the first frame of each part of a video.
inline constexpr const char* kVideoParts = "film parts";

/// The frames `[first, end)` of a video that is split into `parts` parts (0: not split).
struct PartSpan {
  std::int64_t first = 0;
  std::int64_t end = std::numeric_limits<std::int64_t>::max();
  int parts = 0;
};

/// Splits a video into `count` parts of similar length. Returns the first frame of each part,
/// followed by the total number of frames. Parts start at scene cuts, where models reset their
/// state. `anywhere` allows other frames if no cut is near; without it there may be fewer parts.
std::vector<std::int64_t> divide_video(const media::NativeSource& frames,
                                       const media::ColorInfo& color, int count, bool anywhere);

/// The value of `kVideoParts` for a new journal: empty unless a split was requested. Reads all
/// frames.
std::string plan_video_parts(const FileOptions& options, const PlannedVideo& video);

/// Returns the frames that this run must process. When joining, first moves the output of all parts
/// to where a single run would have stored it. Throws `oasis::Error`: `usage` if the job was
/// started in another mode; `failed`, naming them, if parts are missing.
PartSpan frames_to_make(const FileOptions& options, const Journal& journal);

/// The working folder of a part: a subfolder of the journal's, laid out like that of a whole video.
std::filesystem::path part_folder(const std::filesystem::path& journal, int part);

/// Marks the part in `folder` as complete.
void finish_part(const std::filesystem::path& folder);

}  // namespace oasis::jobs
