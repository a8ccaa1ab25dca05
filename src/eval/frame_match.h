#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eval/frame_stream.h"
#include "oasis/eval/clip_pairs.h"

namespace oasis::eval {

/// Which frames of a clip and its reference belong together. Those of image folders pair by the
/// numbers in their names. A video that was made from a folder, `ClipPair::input`, has its numbers;
/// another counts from 0 or 1, whichever fits, unless it has a frame for each image. Videos with
/// each other and images without numbers pair in order, and so do whole sequences of one length of
/// which one counts from 0 and the other from 1, or which share less than half of their numbers.
struct FrameMatch {
  std::int64_t frames = 0;
  /// Their places in the two clips, counted from 0 and rising; empty: the first ones of the range.
  std::vector<std::int64_t> output, reference;
  std::string difference;  ///< the lengths, and what has no partner; empty: every frame has one
};

/// Throws `oasis::Error` (unreadable_input) for a damaged clip.
FrameMatch match_frames(const ClipPair& pair, const StreamOptions& reading);

/// Whether frames may pair otherwise than in order.
bool may_pair_by_number(const ClipPair& pair);

/// What sets the pair's score apart from that of releases which paired its frames otherwise.
std::string pairing_key(const ClipPair& pair);

}  // namespace oasis::eval
