#pragma once

#include <cstdint>
#include <vector>

#include "data/media/clip_search.h"

/// Matches the frames of an HQ clip with those of its LQ clip.
namespace oasis::data {

/// Ascending frame numbers: taken from image file names, or zero-based positions in a clip.
using FrameNumbers = std::vector<std::int64_t>;

FrameNumbers count_from(std::int64_t first, std::int64_t count);

bool has_gaps(const FrameNumbers& numbers);

/// The offset of the numbering of `second` from that of `first`. It is 0 unless both span ranges of
/// equal length, and either start at 0 and 1 or share less than half of their numbers.
std::int64_t shift_between(const FrameNumbers& first, const FrameNumbers& second);

/// The indices of corresponding frames in the two clips.
struct PairedFrames {
  FrameNumbers hq, lq;
};

PairedFrames pair_numbers(const FrameNumbers& hq, const FrameNumbers& lq, std::int64_t shift);

/// Pairs the frames of two clips. Two folders pair by frame number, as does a video with a folder
/// whose numbering gaps explain the difference in length. Other clips pair in order if their
/// lengths are equal, and otherwise not at all. Only frames selected by `FoundClip::places` are
/// returned.
PairedFrames pair_frames(const FoundClip& hq, std::int64_t hq_frames, const FoundClip& lq,
                         std::int64_t lq_frames);

/// Returns the scene cuts, as indices into `places`, that result from selecting the frames at
/// `places` from a clip with `cuts`. A gap in `places` counts as a cut too.
FrameNumbers cuts_among(const FrameNumbers& places, const FrameNumbers& cuts);

/// The union of both sets of numbers.
FrameNumbers unite(const FrameNumbers& first, const FrameNumbers& second);

}  // namespace oasis::data
