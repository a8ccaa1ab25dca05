#pragma once

#include <filesystem>
#include <vector>

#include "jobs/batch/batch_rules.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// A video, a photo, or a folder of a video's frames.
struct FoundInput {
  std::filesystem::path path;
  /// The path relative to the searched folder, and so also to the output folder.
  std::filesystem::path name;
};

struct FoundInputs {
  InputKind kind = InputKind::video;
  std::vector<FoundInput> inputs;
  /// The files that were found but are neither videos nor photos.
  std::vector<std::filesystem::path> others;
};

/// Resolves `options.input` to the files to process. A folder that holds an image sequence (see
/// `media::are_photos`) is one video, unless it also holds videos. An output inside the folder is
/// excluded from the search. Throws `oasis::Error` (unreadable_input) if nothing is found.
FoundInputs find_inputs(const FileOptions& options);

/// Logs the first few of `FoundInputs::others`.
void log_skipped_files(const std::vector<std::filesystem::path>& others);

/// Returns the folder to search: `input` itself or, for a glob pattern, the folder before its first
/// wildcard.
std::filesystem::path searched_folder(const std::filesystem::path& input);

}  // namespace oasis::jobs
