#pragma once

#include <string>

namespace oasis::media {

/// An ICC profile for RGB images with these primaries and this transfer function (code points of
/// ITU-T H.273). Empty if viewers show such an image correctly without one, or if it is HDR.
std::string make_icc_profile(int primaries, int transfer);

/// Whether a profile describes grayscale or RGB values.
bool is_gray_profile(const std::string& profile);
bool is_rgb_profile(const std::string& profile);

/// Whether a profile's text names sRGB, the colour space assumed for images without a profile.
bool is_srgb_profile(const std::string& profile);

}  // namespace oasis::media
