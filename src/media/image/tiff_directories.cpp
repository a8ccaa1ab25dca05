#include "media/image/tiff_directories.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "media/file_kind.h"
#include "media/image/exif.h"
#include "media/image/undeveloped.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

/// Returns up to 100 directories, including sub-IFDs, each in the form that `exif_number` reads.
std::vector<std::string> read_tiff_directories(const std::filesystem::path& path) {
  constexpr std::uint32_t sub_ifds = 330;
  constexpr std::size_t most = 100, entry_bytes = 12;
  if (std::error_code error; !is_regular_file(path, error)) return {};
  std::ifstream file(path, std::ios::binary);
  const auto bytes_at = [&](std::streamoff offset, std::size_t count) {
    file.clear();
    file.seekg(offset);
    return take(file, count);
  };
  const std::string start = bytes_at(0, 8);
  const bool little = start.starts_with("II*");
  if (!little && !start.starts_with(std::string_view("MM\0*", 4))) return {};
  std::vector<std::uint32_t> offsets;
  const auto add_offsets = [&](const std::string& bytes) {
    for (std::size_t at = 0; at < bytes.size() && offsets.size() < most; at += 4) {
      const std::uint32_t offset = stored_number(bytes, at, 4, little);
      if (offset != 0 && std::ranges::count(offsets, offset) == 0) offsets.push_back(offset);
    }
  };
  add_offsets(bytes_at(4, 4));
  std::vector<std::string> directories;
  while (directories.size() < offsets.size()) {
    const std::string count = bytes_at(offsets[directories.size()], 2);
    const std::string entries = take(file, entry_bytes * stored_number(count, 0, 2, little));
    add_offsets(take(file, 4));
    for (std::size_t at = 0; at + entry_bytes <= entries.size(); at += entry_bytes) {
      if (stored_number(entries, at, 2, little) != sub_ifds) continue;
      const std::size_t size =
          std::min<std::size_t>(stored_number(entries, at + 4, 4, little), most);
      add_offsets(size == 1 ? entries.substr(at + 8, 4)
                            : bytes_at(stored_number(entries, at + 8, 4, little), 4 * size));
    }
    directories.emplace_back(little ? "II*\0\x08\0\0\0" : "MM\0*\0\0\0\x08", 8);
    directories.back().append(count).append(entries);
  }
  return directories;
}

bool is_further_page(const std::string& directory, const std::string& first) {
  constexpr std::uint32_t subfile_type = 254, old_subfile_type = 255, width = 256, height = 257;
  constexpr std::uint32_t reduced = 1, page = 2, mask = 4, old_reduced = 2;
  const std::uint32_t type = exif_number(directory, subfile_type);
  const double w = exif_number(directory, width), h = exif_number(directory, height);
  if ((type & (reduced | mask)) != 0 || exif_number(directory, old_subfile_type) == old_reduced) {
    return false;
  }
  // Some programs do not flag their thumbnails, which have the first image's shape, or no size.
  const double first_w = exif_number(first, width), first_h = exif_number(first, height);
  const bool is_thumbnail =
      2 * w <= first_w + 1 && std::abs(w * first_h - h * first_w) < first_w + first_h;
  return (type & page) != 0 || !is_thumbnail;
}

}  // namespace

bool has_sensor_data(const std::filesystem::path& path) {
  constexpr std::uint32_t photometric = 262, color_filter_array = 32803, linear_raw = 34892;
  return std::ranges::any_of(read_tiff_directories(path), [](const std::string& directory) {
    const std::uint32_t kind = exif_number(directory, photometric);
    return kind == color_filter_array || kind == linear_raw;
  });
}

std::string describe_unread_pages(const std::filesystem::path& path) {
  std::error_code error;  // A file has no entries.
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    if (!is_image_file(entry) || !extension_of(entry).starts_with(".tif") ||
        entry.is_directory(error))
      continue;
    if (std::string text = describe_unread_pages(entry); !text.empty()) return text;
  }
  const std::vector<std::string> directories = read_tiff_directories(path);
  for (std::size_t i = 1; i < directories.size(); ++i) {
    if (!is_further_page(directories[i], directories.front())) continue;
    if (!explain_undeveloped(path).empty()) break;
    return path.string() +
           " has several pages, and only the first can be read; split it first, as tiffsplit does";
  }
  return {};
}

}  // namespace oasis::media
