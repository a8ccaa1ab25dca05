#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "data/layout.h"

/// Finds the videos, folders of frames and photos that a path names, for all programs.
namespace oasis::data {

struct FoundClip {
  enum class Kind : std::uint8_t { video, frames, photo };

  std::filesystem::path path;
  Kind kind = Kind::video;
  /// The path below the searched folder, or as the list has it. Empty for that folder itself.
  std::string relative;
  /// The same without extension; for a listed clip and for that folder, the last part of the path.
  std::string name;
  std::int64_t images = 0;   ///< in a folder
  std::string pattern = {};  ///< of their names, "im#.png"; empty if no number counts them
  bool loose = false;        ///< images beside videos, or in the searched folder beside other clips
  bool listed = false;       ///< named itself, not found in a folder
  std::filesystem::path lq = {};           ///< the partner that a list names
  std::vector<std::int64_t> numbers = {};  ///< `frame_numbers` of a folder's images
  std::string middle_image = {};           ///< the name of one of them
  std::vector<std::int64_t> places = {};   ///< of those that a list names; empty: all
  std::vector<FoundClip> members = {};     ///< from `join_listed_frames` to `split_photo_folders`

  /// `relative` without extension.
  std::string stem() const;
};

struct FoundClips {
  std::vector<FoundClip> clips;  ///< in order of path
  std::vector<std::filesystem::path> unreadable;
  std::int64_t hidden = 0;                 ///< files and folders whose names begin with a dot
  std::int64_t other_files = 0;            ///< that are neither videos nor images
  std::vector<std::string> warnings = {};  ///< about the lines of a list
};

/// The clip at a path, by its kind of file; a folder counts as frames.
FoundClip clip_at(const std::filesystem::path& path, const std::string& relative);

/// What is in a folder at any depth, in a list (`core/files/path_list.h`), or one file. Every
/// folder with images counts as frames until `split_photo_folders`. With `list`, only what that
/// names in the folder `path`, or, if `path` is empty, in the list's own.
FoundClips search_clips(const std::filesystem::path& path, const std::filesystem::path& list = {},
                        Reading reading = Reading::checked);

/// Makes one clip of the listed images of a folder, if they are numbered and mostly consecutive.
/// `split_photo_folders` undoes that for photos.
void join_listed_frames(FoundClips& found);

/// The images of a folder, or those of them that were joined.
std::vector<std::filesystem::path> images_of(const FoundClip& folder);

/// Replaces each folder of photos by its individual photos. Folders whose names differ only in
/// marks (`name_marks.h`) are classified together across all `sides`, by the content of the HQ
/// folder on the first side. A folder with a single image stays a clip if `single_frames`.
void split_photo_folders(const std::vector<FoundClips*>& sides, Layout layout, bool single_frames,
                         Reading reading = Reading::checked);

/// "1 video", "2 videos".
std::string counted(std::int64_t count, const std::string& one, const std::string& many = {});

/// "2 videos, 240 folders of frames (ignored: 1 hidden)".
std::string describe(const FoundClips& found);

}  // namespace oasis::data
