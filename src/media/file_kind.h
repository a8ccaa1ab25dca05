#pragma once

#include <filesystem>
#include <string>

namespace oasis::media {

/// In small letters, with its dot.
std::string extension_of(const std::filesystem::path& path);

/// By the extension, in any case; hidden files are neither.
bool is_video_file(const std::filesystem::path& path);
bool is_image_file(const std::filesystem::path& path);

bool is_jpeg_name(const std::filesystem::path& path);

/// Whether a name is that of a single picture that can be written: PNG or JPEG.
bool is_written_picture(const std::filesystem::path& path);

/// Whether a name is that of a video that can be written: MP4, Matroska, MOV or WebM.
bool is_written_video(const std::filesystem::path& path);

/// Whether an output is standard output: "-", or one of its names in /dev.
bool names_standard_output(const std::filesystem::path& path);

/// Whether an output is standard output, or a named pipe whose name promises no other format than
/// Y4M.
bool names_output_pipe(const std::filesystem::path& path);

/// Whether an output is written as Y4M: such a pipe, or a file with that extension.
bool names_y4m(const std::filesystem::path& path);

/// Whether an output is a folder for pictures: a name without extension or with a slash at its end,
/// or a folder that exists.
bool names_picture_folder(const std::filesystem::path& path);

/// Whether an output is a single image or a folder of them.
bool names_images(const std::filesystem::path& path);

}  // namespace oasis::media
