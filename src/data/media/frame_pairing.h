#pragma once

#include <cstdint>
#include <vector>

#include "data/media/clip_search.h"

/// Which frames of two clips belong together.
namespace oasis::data {

/// Rising: the numbers in the names of images, or positions in a clip, counted from 0.
using FrameNumbers = std::vector<std::int64_t>;

FrameNumbers count_from(std::int64_t first, std::int64_t count);

bool has_gaps(const FrameNumbers& numbers);

/// What `second` counts ahead of `first`. That is 0 unless both span the same range, and either
/// start at 0 and 1 or share less than half of their numbers.
std::int64_t shift_between(const FrameNumbers& first, const FrameNumbers& second);

/// The positions of partners in the two clips.
struct PairedFrames {
  FrameNumbers hq, lq;
};

PairedFrames pair_numbers(const FrameNumbers& hq, const FrameNumbers& lq, std::int64_t shift);

/// Folders pair by number. So does a video with a folder whose gaps explain the other length. All
/// else pairs in order, or, with different lengths, not at all. Only `FoundClip::places` count.
PairedFrames pair_frames(const FoundClip& hq, std::int64_t hq_frames, const FoundClip& lq,
                         std::int64_t lq_frames);

/// The scene cuts of the frames at `places` of a clip with `cuts`. A skipped frame is a cut too.
FrameNumbers cuts_among(const FrameNumbers& places, const FrameNumbers& cuts);

/// The numbers of both, each once.
FrameNumbers unite(const FrameNumbers& first, const FrameNumbers& second);

}  // namespace oasis::data
