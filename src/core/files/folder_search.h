#pragma once

#include <filesystem>
#include <functional>
#include <vector>

namespace oasis {

/// What lies in a folder, by name. Links count as what they lead to.
struct FolderContent {
  std::vector<std::filesystem::path> files;
  std::vector<std::filesystem::path> folders;
  std::vector<std::filesystem::path> hidden;      ///< names that begin with a dot
  std::vector<std::filesystem::path> unreadable;  ///< links that lead nowhere, the folder itself
};
FolderContent read_folder(const std::filesystem::path& folder);

/// Files found below a folder, and what was passed over.
struct FoundFiles {
  std::vector<std::filesystem::path> files;       ///< ordered by path
  std::vector<std::filesystem::path> hidden;      ///< folders, and files that would be wanted
  std::vector<std::filesystem::path> unreadable;  ///< folders, and files that would be wanted
};

/// Visits a folder and all below it that are not hidden. Linked folders are followed; one that can
/// be reached in several ways is visited once, and as itself rather than as a link.
void walk_folders(
    const std::filesystem::path& folder,
    const std::function<void(const std::filesystem::path&, const FolderContent&)>& visit);

/// Whether an entry of `FolderContent::hidden` is a folder, or would be `wanted` without its dot.
bool hides_wanted(const std::filesystem::path& hidden,
                  const std::function<bool(const std::filesystem::path&)>& wanted);

/// The files that `walk_folders` reaches whose names are `wanted`.
FoundFiles find_files(const std::filesystem::path& folder,
                      const std::function<bool(const std::filesystem::path&)>& wanted);

}  // namespace oasis
