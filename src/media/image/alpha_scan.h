#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

namespace oasis::media {

/// Returns the stored alpha plane of a clip's next frame, or nullopt at its end.
using NextAlpha = std::function<std::optional<std::vector<float>>()>;

/// Reads the alpha planes of the video or folder `clip`, of about `frames` frames, until one has a
/// visible pixel. Returns whether one has. A job opens its input several times, so the answer is
/// remembered until the clip changes. Throws `Error` if the program is interrupted.
bool scan_for_visible_pixel(const std::filesystem::path& clip, std::int64_t frames,
                            const NextAlpha& next);

}  // namespace oasis::media
