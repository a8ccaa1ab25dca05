#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/frame_stream.h"
#include "oasis/eval/clip_pairs.h"

namespace oasis::eval {

/// The pairing of a clip's frames with those of its reference. Frames of image folders are paired
/// by the numbers in their names. A video that was upscaled from a folder, `ClipPair::input`,
/// inherits that folder's numbers. Any other video counts from 0 or 1, whichever fits, unless it
/// has exactly one frame per image. Two videos, or images without numbers, are paired in order. So
/// are two gapless sequences of equal length if one counts from 0 and the other from 1, or if they
/// share fewer than half of their numbers.
struct FrameMatch {
  std::int64_t frames = 0;
  /// The indices of the paired frames in each clip, zero-based and ascending. If they are empty,
  /// the first `frames` frames of the range are paired.
  std::vector<std::int64_t> output, reference;
  /// A message with both lengths and the unpaired frames; empty if all frames are paired.
  std::string difference;
  std::int64_t unpaired = 0;  ///< the number of unpaired frames in the clip that has more of them
};

/// Throws `oasis::Error` (unreadable_input) for a damaged clip.
FrameMatch match_frames(const ClipPair& pair, const StreamOptions& reading);

/// Whether the frames may have to be paired by their numbers instead of in order.
bool may_pair_by_number(const ClipPair& pair);

/// Returns a part of the score cache's key, so that scores from releases that paired these frames
/// differently are not reused.
std::string pairing_key(const ClipPair& pair);

}  // namespace oasis::eval
