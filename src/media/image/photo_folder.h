#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::media {

/// A file name without its extension, split into a pattern with "#" for each number, and the
/// numbers.
struct NumberedName {
  std::string text;
  std::vector<std::string> numbers;
};
NumberedName split_name(const std::filesystem::path& path);

/// Natural sort order: runs of digits compare as numbers, the rest by character.
bool natural_less(const std::string& left, const std::string& right);

/// Lists the images in a folder, without subfolders, in natural order. Throws `Error`
/// (`unreadable_input`) if there are none.
std::vector<std::filesystem::path> pictures_in(const std::filesystem::path& folder);

/// Whether the images are independent photos rather than the frames of a video. Frames have one
/// size, names that differ in one number only, and no camera metadata.
bool are_photos(const std::vector<std::filesystem::path>& images);

/// Whether the names of the images differ in one number only, and some of its values are missing.
bool are_numbered_with_gaps(const std::vector<std::filesystem::path>& images);

}  // namespace oasis::media
