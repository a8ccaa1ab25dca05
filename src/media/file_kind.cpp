#include "media/file_kind.h"

#include <set>

#include "config/words.h"
#include "core/files/media_extensions.h"

namespace oasis::media {
namespace {

bool has_one_of(const std::filesystem::path& path, const std::set<std::string>& extensions) {
  return extensions.contains(extension_of(path)) && path.filename().string().front() != '.';
}

}  // namespace

std::string extension_of(const std::filesystem::path& path) {
  return config::small_letters(path.extension().string());
}

bool is_video_file(const std::filesystem::path& path) {
  return has_one_of(path, video_extensions());
}

bool is_image_file(const std::filesystem::path& path) {
  return has_one_of(path, image_extensions());
}

bool is_jpeg_name(const std::filesystem::path& path) {
  const std::string extension = extension_of(path);
  return extension == ".jpg" || extension == ".jpeg" || extension == ".jpe" || extension == ".jfif";
}

bool is_written_picture(const std::filesystem::path& path) {
  return is_jpeg_name(path) || extension_of(path) == ".png";
}

bool is_written_video(const std::filesystem::path& path) {
  return has_one_of(path, {".mp4", ".m4v", ".mkv", ".mov", ".webm"});
}

bool names_standard_output(const std::filesystem::path& path) {
  return path == "-" || path == "/dev/stdout" || path == "/dev/fd/1";
}

bool names_output_pipe(const std::filesystem::path& path) {
  std::error_code error;
  return names_standard_output(path) ||
         (std::filesystem::is_fifo(path, error) && !is_written_video(path) && !is_image_file(path));
}

bool names_y4m(const std::filesystem::path& path) {
  std::error_code error;
  return names_output_pipe(path) ||
         (extension_of(path) == ".y4m" && !std::filesystem::is_directory(path, error));
}

bool names_picture_folder(const std::filesystem::path& path) {
  if (names_output_pipe(path)) return false;
  std::error_code error;
  return !path.has_filename() || path.extension().empty() ||
         (!is_written_picture(path) && std::filesystem::is_directory(path, error));
}

bool names_images(const std::filesystem::path& path) {
  return is_written_picture(path) || names_picture_folder(path);
}

}  // namespace oasis::media
