#pragma once

#include <string>
#include <vector>

#include "oasis/eval/clip_pairs.h"

// Heuristics that notice misaligned clips from a few frames. They only warn, and ignore clips that
// cannot be read, which scoring reports.
namespace oasis::eval {

/// Whether an output of another size fits its reference over 1 dB better at the centre than at the
/// top left.
bool centre_fits_better(const ClipPair& pair);

/// Returns a warning if the inputs of `clips` are all shifted alike against their references, by
/// about one reference pixel or more. Otherwise returns an empty string.
std::string describe_shift(const std::vector<ClipPair>& clips);

}  // namespace oasis::eval
