#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

/// Distinguishes image sequences (the frames of a video) from collections of photos.
namespace oasis::data {

/// A folder with at most this many frames is indexed from the image headers, without decoding.
/// Vimeo-90K has 90,000 folders of 7 frames.
constexpr std::int64_t kShortSequence = 15;

/// The images among `files`, in the order in which `media::VideoReader` reads them.
std::vector<std::filesystem::path> images_among(std::vector<std::filesystem::path> files);

/// Returns the images of a folder, in the order of `images_among`.
std::vector<std::filesystem::path> images_of(const std::filesystem::path& folder);

/// The frame number in each file name: 7 for c01_0007_x4.png. Empty if the names have no counter.
std::vector<std::int64_t> frame_numbers(const std::vector<std::filesystem::path>& images);

/// Whether the headers of a few of the images state different sizes.
bool differ_in_size(const std::vector<std::filesystem::path>& images);

/// Whether consecutive images show different things. Decodes a few of them. Blank, tiny and
/// unreadable images count as not different.
bool differ_in_content(const std::vector<std::filesystem::path>& images);

}  // namespace oasis::data
