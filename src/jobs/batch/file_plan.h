#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "jobs/batch/find_inputs.h"
#include "jobs/file_options.h"
#include "jobs/plan/fingerprint.h"

namespace oasis::jobs {

/// One file of a run, and where its result goes.
struct FileJob {
  std::filesystem::path input;
  std::filesystem::path name;  ///< below the folder that the run is about
  std::filesystem::path output;
  bool photo = true;      ///< else a video, or a video's frames
  Size source;            ///< of a photo, by the file's header; 0x0: not known yet
  std::int64_t cost = 1;  ///< in a run of photos megapixels, else kilobytes
  Fingerprint work;       ///< of all requested values that the result depends on
  bool replace = false;   ///< what lies under the name of the output
  bool done = false;      ///< by an earlier run
  bool damaged = false;   ///< and of a damaged source
};

/// The mark that takes the place of `mark` in the result of a damaged source.
std::string damaged_mark(const std::string& mark);

/// What is to be done, in the place of `options.output`. A file keeps its name, and its format if
/// that can be written and holds the codec; else photos become PNG and videos Matroska, or MOV for
/// ProRes, or a folder for OpenEXR. No two get one name.
std::vector<FileJob> plan_files(const FoundInputs& found, const FileOptions& options);

/// Settles what becomes of a result that is there already: with `skip` it is done if it is whole,
/// and of this source and these options. Throws `oasis::Error` (usage) if it may not be replaced.
void look_for_result(FileJob& job, const FileOptions& options, bool skip);

}  // namespace oasis::jobs
