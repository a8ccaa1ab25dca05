#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "infer/run/fingerprint.h"
#include "jobs/batch/find_inputs.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// One input file of a batch and its output path.
struct FileJob {
  std::filesystem::path input;
  std::filesystem::path name;  ///< The input's path relative to the searched folder.
  std::filesystem::path output;
  bool photo = true;  ///< False for a video or an image sequence.
  Size source;        ///< A photo's size, from the file's header; 0x0: not known yet.
  /// The estimated work: megapixels in a run of only photos, otherwise kilobytes of input.
  std::int64_t cost = 1;
  infer::Fingerprint work;  ///< Covers all requested values that the output depends on.
  bool replace = false;     ///< overwrite an existing output
  bool done = false;        ///< An earlier run has finished the output.
  bool damaged = false;     ///< The earlier run found the input damaged.
  std::string made_by;      ///< The `model_of_mark` of an output that is `done`.
};

/// Creates one job per input, with a unique output path under `options.output`. A file keeps its
/// name, and its format if that is writable and supports the codec. Otherwise photos become PNG and
/// videos Matroska (MOV for ProRes, a folder for OpenEXR).
std::vector<FileJob> plan_files(const FoundInputs& found, const FileOptions& options);

/// Decides whether an existing output is kept or replaced. Throws `oasis::Error` (usage) if it may
/// be neither. `selected` and `may_hash` are as for `Fingerprint::compare`. `settings` returns the
/// entry of `known_settings` for a `model_of_mark`.
void look_for_result(FileJob& job, const FileOptions& options, const BatchRules& rules,
                     const std::function<std::string()>& selected, bool may_hash,
                     const std::function<infer::ModelRecord(const std::string&)>& settings);

}  // namespace oasis::jobs
