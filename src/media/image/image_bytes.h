#pragma once

#include <cstdint>
#include <filesystem>
#include <opencv2/core.hpp>
#include <vector>

namespace oasis::media {

// Images in memory, 8 bits a sample and blue first (or gray), and the bytes of files.

/// Throws `Error` (`failed`) for sizes that the format cannot hold.
std::vector<std::uint8_t> png_bytes(const cv::Mat& image);

/// The same as JPEG of a quality from 1 to 100, with a sample of colour for 2x2 pixels.
std::vector<std::uint8_t> jpeg_bytes(const cv::Mat& image, int quality);

/// The image of a whole JPEG; empty for all else, damaged ones and those for print.
cv::Mat decode_jpeg(const std::vector<std::uint8_t>& bytes);

/// Throws `Error` (`failed`) if the file cannot be written.
void write_png(const std::filesystem::path& path, const cv::Mat& image);

}  // namespace oasis::media
