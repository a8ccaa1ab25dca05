#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "jobs/batch/find_inputs.h"
#include "jobs/file_options.h"
#include "jobs/plan/fingerprint.h"

namespace oasis::jobs {

/// One input file of a batch and its output path.
struct FileJob {
  std::filesystem::path input;
  std::filesystem::path name;  ///< below the folder that the run is about
  std::filesystem::path output;
  bool photo = true;      ///< else a video, or a video's frames
  Size source;            ///< of a photo, by the file's header; 0x0: not known yet
  std::int64_t cost = 1;  ///< in a run of photos megapixels, else kilobytes
  Fingerprint work;       ///< of all requested values that the result depends on
  bool replace = false;   ///< overwrite an existing output
  bool done = false;      ///< by an earlier run
  bool damaged = false;   ///< that run found the source damaged
};

/// The mark that takes the place of `mark` in the result of a damaged source.
std::string damaged_mark(const std::string& mark);

/// Creates one job per input, with a unique output path under `options.output`. A file keeps its
/// name, and its format if that is writable and supports the codec. Otherwise photos become PNG and
/// videos Matroska (MOV for ProRes, a folder for OpenEXR).
std::vector<FileJob> plan_files(const FoundInputs& found, const FileOptions& options);

/// Decides how to handle an existing output. With `skip`, the job is marked as done if the output
/// is complete and matches this source and these options. Throws `oasis::Error` (usage) if the
/// output may not be overwritten.
void look_for_result(FileJob& job, const FileOptions& options, bool skip);

}  // namespace oasis::jobs
