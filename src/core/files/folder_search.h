#pragma once

#include <filesystem>
#include <functional>
#include <vector>

namespace oasis {

/// The entries of a folder, sorted by name. Symbolic links are classified by their targets.
struct FolderContent {
  std::vector<std::filesystem::path> files;
  std::vector<std::filesystem::path> folders;
  std::vector<std::filesystem::path> hidden;  ///< names that begin with a dot
  /// Broken links, and the folder itself if it cannot be listed.
  std::vector<std::filesystem::path> unreadable;
};
FolderContent read_folder(const std::filesystem::path& folder);

/// The files found below a folder, and the entries that were skipped.
struct FoundFiles {
  std::vector<std::filesystem::path> files;  ///< ordered by path
  /// Hidden folders, and hidden files that the search would accept without their leading dot.
  std::vector<std::filesystem::path> hidden;
  /// Folders that cannot be listed, and broken links whose names the search accepts.
  std::vector<std::filesystem::path> unreadable;
};

/// Calls `visit` for `folder` and, recursively, for all subfolders that are not hidden. Symbolic
/// links are followed. A folder that can be reached by several paths is visited once, preferably by
/// a path that is not a link.
void walk_folders(
    const std::filesystem::path& folder,
    const std::function<void(const std::filesystem::path&, const FolderContent&)>& visit);

/// Whether a search that skips the hidden entry `hidden` may miss a wanted file. True if the entry
/// is a folder, or if `wanted` accepts its name without the leading dot.
bool hides_wanted(const std::filesystem::path& hidden,
                  const std::function<bool(const std::filesystem::path&)>& wanted);

/// Searches `folder` recursively, as `walk_folders` does, for the files that `wanted` accepts.
FoundFiles find_files(const std::filesystem::path& folder,
                      const std::function<bool(const std::filesystem::path&)>& wanted);

}  // namespace oasis
