#pragma once

#include <cstdint>
#include <filesystem>
#include <opencv2/core.hpp>
#include <vector>

namespace oasis::media {

// PNG and JPEG encoding, and JPEG decoding, of 8-bit BGR or grayscale images in memory.

/// Throws `Error` (`failed`) for sizes that the format cannot hold.
std::vector<std::uint8_t> png_bytes(const cv::Mat& image);

/// Encodes a JPEG with 4:2:0 chroma subsampling and a quality from 1 to 100.
std::vector<std::uint8_t> jpeg_bytes(const cv::Mat& image, int quality);

/// Decodes a complete JPEG. Empty for other formats and for damaged or CMYK files.
cv::Mat decode_jpeg(const std::vector<std::uint8_t>& bytes);

/// Throws `Error` (`failed`) if the file cannot be written.
void write_png(const std::filesystem::path& path, const cv::Mat& image);

}  // namespace oasis::media
