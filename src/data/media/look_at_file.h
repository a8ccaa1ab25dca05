#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "data/clip_index.h"
#include "data/media/pair_matrix.h"

namespace oasis::data {

/// Minimum length, in frames, of a video whose key frames are indexed.
constexpr std::int64_t kSoughtFrames = 100;
/// Length, in frames, from which decoding every sample from the start of the video stalls training.
constexpr std::int64_t kFilmFrames = 1000;

/// The result of `look_at`: the clip's index entry, or the reason why it is unusable.
struct Found {
  Clip clip;
  std::optional<ClipProblem> problem;
  std::optional<MatrixTag> matrix = {};  ///< read only for pairs of videos
  bool pages = false;  ///< whether a TIFF file has pages after its first, which are not read
};

/// Receives the number of frames decoded so far, and the number that the file states, or 0.
using FramesIndexed = std::function<void(std::int64_t done, std::int64_t expected)>;

/// Indexes a video, image sequence or photo by decoding it once. An unreadable input is reported in
/// `Found::problem` and does not throw. For a short sequence only the image headers are read.
/// `pass_hdr`: as in `IndexOptions`.
Found look_at(const std::filesystem::path& path, bool pass_hdr, bool may_deinterlace,
              const FramesIndexed& progress = {});

/// Whether a clip that was indexed as sound can still be opened. It reads only headers.
bool still_opens(const Clip& clip);

/// The scene cuts of a clip without `cuts_known`. Throws `oasis::Error` (unreadable_input).
std::vector<std::int64_t> find_cuts(const Clip& clip);

}  // namespace oasis::data
