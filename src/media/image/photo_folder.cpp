#include "media/image/photo_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <set>
#include <string>

#include "media/file_kind.h"
#include "media/image/image_header.h"
#include "media/image/undeveloped.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Whether the file names differ in one number and nothing else.
bool are_numbered(const std::vector<std::filesystem::path>& images) {
  const NumberedName first = split_name(images.front());
  std::set<std::size_t> positions;
  for (const auto& image : images) {
    const NumberedName name = split_name(image);
    if (name.text != first.text) return false;
    for (std::size_t i = 0; i < name.numbers.size(); ++i) {
      if (name.numbers[i] != first.numbers[i]) positions.insert(i);
    }
  }
  return !first.numbers.empty() && positions.size() <= 1;
}

}  // namespace

NumberedName split_name(const std::filesystem::path& path) {
  NumberedName result;
  bool in_number = false;
  for (const char letter : path.stem().string()) {
    const bool digit = '0' <= letter && letter <= '9';
    if (digit && !in_number) result.numbers.emplace_back();
    if (digit) result.numbers.back() += letter;
    if (!digit || !in_number) result.text += digit ? '#' : letter;
    in_number = digit;
  }
  result.text += path.extension().string();
  return result;
}

bool natural_less(const std::string& left, const std::string& right) {
  return ::strverscmp(left.c_str(), right.c_str()) < 0;
}

std::vector<std::filesystem::path> pictures_in(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.is_regular_file() && is_image_file(entry.path())) files.push_back(entry.path());
  }
  if (files.empty()) {
    for (const auto& entry : std::filesystem::directory_iterator(folder)) refuse_undeveloped(entry);
    throw Error(
        ExitCode::unreadable_input,
        fmt::format(
            "the folder {} contains no images (PNG, JPEG, TIFF, BMP, WebP, PNM, HEIC, AVIF)",
            folder.string()));
  }
  std::sort(files.begin(), files.end(), [](const auto& left, const auto& right) {
    return natural_less(left.filename().string(), right.filename().string());
  });
  return files;
}

bool are_photos(const std::vector<std::filesystem::path>& images) {
  if (!are_numbered(images)) return true;
  PictureHeader first;
  for (const auto& image : images) {
    const PictureHeader header = read_picture_header(image);
    if (header.width == 0) continue;  // the header is unreadable
    if (first.width == 0) first = header;
    if (header.has_exif || header.width != first.width || header.height != first.height) {
      return true;
    }
  }
  return first.width == 0;
}

bool are_numbered_with_gaps(const std::vector<std::filesystem::path>& images) {
  if (!are_numbered(images)) return false;
  std::vector<std::set<long double>> values(split_name(images.front()).numbers.size());
  for (const auto& image : images) {
    const NumberedName name = split_name(image);
    for (std::size_t i = 0; i < values.size(); ++i) values[i].insert(std::stold(name.numbers[i]));
  }
  return std::ranges::any_of(values, [](const auto& numbers) {
    return *numbers.rbegin() - *numbers.begin() >= static_cast<long double>(numbers.size());
  });
}

}  // namespace oasis::media
