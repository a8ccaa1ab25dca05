#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "data/clip_index.h"
#include "data/media/pair_matrix.h"

namespace oasis::data {

/// Frames from which on a video's key frames are looked for.
constexpr std::int64_t kSoughtFrames = 100;
/// Those from which on training starves if each sample is decoded from the start.
constexpr std::int64_t kFilmFrames = 1000;

/// What looking at a file gave.
struct Found {
  Clip clip;
  std::optional<ClipProblem> problem;
  std::optional<MatrixTag> matrix = {};  ///< read only for pairs of videos
};

/// Decodes a video, folder of frames or photo once; one that cannot be read is a problem, no error.
/// A short folder is judged by the headers of its images. `pass_hdr`: as `IndexOptions`.
Found look_at(const std::filesystem::path& path, bool pass_hdr, bool may_deinterlace);

/// The scene cuts of a clip without `cuts_known`. Throws `oasis::Error` (unreadable_input).
std::vector<std::int64_t> find_cuts(const Clip& clip);

/// Whether a video can be opened, and its header or first frame says that it is interlaced.
bool is_flagged_interlaced(const std::filesystem::path& video);

}  // namespace oasis::data
