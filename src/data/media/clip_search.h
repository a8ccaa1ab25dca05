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
  /// The path relative to the searched folder, or as written in the list. Empty for the searched
  /// folder itself.
  std::string relative;
  /// `relative` without extension. For a listed clip and for the searched folder itself, only the
  /// last component of the path.
  std::string name;
  std::int64_t images = 0;   ///< the number of images, if the clip is a folder
  std::string pattern = {};  ///< the pattern of the image names, "im#.png"; empty if unnumbered
  /// True for images beside videos, or directly in the searched folder beside other clips.
  bool loose = false;
  bool listed = false;  ///< the clip was named explicitly, not found by searching a folder
  std::filesystem::path lq = {};           ///< the LQ clip that a list gives for this clip
  std::vector<std::int64_t> numbers = {};  ///< `frame_numbers` of a folder's images
  std::string middle_image = {};           ///< the file name of the folder's middle image
  /// The positions of the frames that a list selects; empty means all.
  std::vector<std::int64_t> places = {};
  /// The listed images that `join_listed_frames` merged into this clip; `split_photo_folders`
  /// clears them.
  std::vector<FoundClip> members = {};

  /// `relative` without extension.
  std::string stem() const;
};

struct FoundClips {
  std::vector<FoundClip> clips;  ///< in order of path
  std::vector<std::filesystem::path> unreadable;
  std::int64_t hidden = 0;                 ///< files and folders whose names begin with a dot
  std::int64_t other_files = 0;            ///< files that are neither videos nor images
  std::vector<std::string> warnings = {};  ///< warnings about the lines of a dataset list
};

/// Returns the clip at `path`: a photo or a video by its extension, or frames if it is a folder.
FoundClip clip_at(const std::filesystem::path& path, const std::string& relative);

/// Finds the clips of `path`, which is a folder (searched recursively), a list of files
/// (`core/files/path_list.h`) or one file. Every folder with images counts as frames until
/// `split_photo_folders` is called. If `list` is given, only its entries are used, relative to
/// `path` or, if `path` is empty, to the list's folder.
FoundClips search_clips(const std::filesystem::path& path, const std::filesystem::path& list = {});

/// If different listed clips have the same name, as in Vimeo-90K, renames all clips to their
/// relative paths without the common leading folders.
void tell_names_apart(std::vector<FoundClip>& clips);

/// Makes one clip of the listed images of a folder, if they are numbered and mostly consecutive.
/// `split_photo_folders` undoes that for photos.
void join_listed_frames(FoundClips& found);

/// Returns the images of a folder, or only the listed ones if `join_listed_frames` made the clip.
std::vector<std::filesystem::path> images_of(const FoundClip& folder);

/// Replaces each folder of photos by its individual photos. Folders whose names differ only in
/// marks (`name_marks.h`) are classified together across all `sides`, by the content of the HQ
/// folder on the first side. A folder with a single image stays a clip if `single_frames`.
void split_photo_folders(const std::vector<FoundClips*>& sides, Layout layout, bool single_frames);

/// Returns the name of a folder, even if its path is "." or ends with a slash.
std::string folder_name(const std::filesystem::path& folder);

/// Returns the deepest folder above all `paths`, as far as their text shows. It may be empty.
std::filesystem::path common_folder(const std::vector<std::filesystem::path>& paths);

/// Formats a count with its noun: "1 video", "2 videos".
std::string counted(std::int64_t count, const std::string& one, const std::string& many = {});

/// Returns a summary such as "2 videos, 240 folders of frames (ignored: 1 hidden)".
std::string describe(const FoundClips& found);

}  // namespace oasis::data
