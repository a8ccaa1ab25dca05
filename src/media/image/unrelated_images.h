#pragma once

#include <filesystem>
#include <vector>

namespace oasis::media {

/// Whether numbered images of one size are separate pages or photos rather than consecutive frames.
///
/// A few neighbouring pairs are sampled, and the most detailed patches of one image are searched
/// for in the other. Returns true only if no pair matches. Blank, noisy and unreadable images are
/// inconclusive, so doubtful input counts as a video.
bool are_unrelated(const std::vector<std::filesystem::path>& images);

}  // namespace oasis::media
