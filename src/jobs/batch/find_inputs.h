#pragma once

#include <filesystem>
#include <vector>

#include "jobs/file_options.h"

namespace oasis::jobs {

/// A video, a photo, or a folder of a video's frames.
struct FoundInput {
  std::filesystem::path path;
  std::filesystem::path name;  ///< below the folder that was searched, and so below the output
};

struct FoundInputs {
  enum class Kind {
    video,   ///< one, or a video's frames
    photo,   ///< one to another
    photos,  ///< a folder of nothing else, each by itself
    files,   ///< all that lies below a folder, or fits a pattern
  };
  Kind kind = Kind::video;
  std::vector<FoundInput> inputs;
  std::vector<std::filesystem::path> others;  ///< files below the folder that are none of these
};

/// Resolves `options.input` to the files to process. A folder that holds an image sequence (see
/// `media::are_photos`) is one video, unless it also holds videos. An output inside the folder is
/// excluded from the search. Throws `oasis::Error` (unreadable_input) if nothing is found.
FoundInputs find_inputs(const FileOptions& options);

/// The folder that is searched: the input, or that of a pattern, before its first `*`.
std::filesystem::path searched_folder(const std::filesystem::path& input);

}  // namespace oasis::jobs
