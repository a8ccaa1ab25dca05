#pragma once

#include <cstdint>
#include <filesystem>

namespace oasis::distill {

/// Converts the compact network in `folder` to another scale, as a start for training: each new
/// output pixel is the mean of the old ones that it covers.
void set_student_scale(const std::filesystem::path& folder, std::int64_t scale);

}  // namespace oasis::distill
