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
  /// Hidden folders, and hidden files that would be wanted.
  std::vector<std::filesystem::path> hidden;
  std::vector<std::filesystem::path> unreadable;  ///< folders and wanted files that cannot be read
};

/// Calls the visitor for `folder` and, recursively, for all subfolders that are not hidden.
/// Symbolic links are followed. A folder with several paths is visited once, preferably by a path
/// that is not a link.
void walk_folders(
    const std::filesystem::path& folder,
    const std::function<void(const std::filesystem::path&, const FolderContent&)>& visit);

/// Whether an entry of `FolderContent::hidden` is a folder, or would be `wanted` without its dot.
bool hides_wanted(const std::filesystem::path& hidden,
                  const std::function<bool(const std::filesystem::path&)>& wanted);

/// Returns the files that `walk_folders` reaches and that `wanted` accepts.
FoundFiles find_files(const std::filesystem::path& folder,
                      const std::function<bool(const std::filesystem::path&)>& wanted);

}  // namespace oasis
