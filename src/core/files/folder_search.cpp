#include "core/files/folder_search.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <system_error>

namespace oasis {
namespace {

namespace fs = std::filesystem;

// Removes the leading dots from the file name: ".clip.mp4" becomes "clip.mp4".
fs::path unhidden(const fs::path& path) {
  const std::string name = path.filename().string();
  return path.parent_path() / name.substr(std::min(name.find_first_not_of('.'), name.size()));
}

}  // namespace

FolderContent read_folder(const fs::path& folder) {
  FolderContent content;
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const fs::path& path = entry->path();
    std::error_code unknown;
    // Ask the directory entry first: it caches the type of ordinary files and folders, which saves
    // a stat call.
    const auto type = entry->is_regular_file(unknown) ? fs::file_type::regular
                      : entry->is_directory(unknown)  ? fs::file_type::directory
                                                      : fs::status(path, unknown).type();
    if (path.filename().string().front() == '.') {
      content.hidden.push_back(path);
    } else if (type == fs::file_type::directory) {
      content.folders.push_back(path);
    } else if (type == fs::file_type::regular) {
      content.files.push_back(path);
    } else if (type == fs::file_type::not_found || type == fs::file_type::none) {
      content.unreadable.push_back(path);
    }
  }
  if (error) content.unreadable.push_back(folder);
  for (auto* paths : {&content.files, &content.folders, &content.hidden, &content.unreadable}) {
    std::sort(paths->begin(), paths->end());
  }
  return content;
}

void walk_folders(const fs::path& folder,
                  const std::function<void(const fs::path&, const FolderContent&)>& visit) {
  std::set<std::string> searched;
  std::vector<fs::path> folders = {folder}, links;
  while (!folders.empty() || !links.empty()) {
    std::vector<fs::path>& next = folders.empty() ? links : folders;
    const fs::path here = next.back();
    next.pop_back();
    std::error_code error;
    if (!searched.insert(fs::weakly_canonical(here, error)).second) continue;
    const FolderContent content = read_folder(here);
    for (const fs::path& path : content.folders) {
      (fs::is_symlink(path, error) ? links : folders).push_back(path);
    }
    visit(here, content);
  }
}

bool hides_wanted(const fs::path& hidden, const std::function<bool(const fs::path&)>& wanted) {
  std::error_code error;
  return fs::is_directory(hidden, error) || wanted(unhidden(hidden));
}

FoundFiles find_files(const fs::path& folder, const std::function<bool(const fs::path&)>& wanted) {
  FoundFiles found;
  walk_folders(folder, [&](const fs::path& here, const FolderContent& content) {
    std::copy_if(content.files.begin(), content.files.end(), std::back_inserter(found.files),
                 wanted);
    for (const fs::path& path : content.hidden) {
      if (hides_wanted(path, wanted)) found.hidden.push_back(path);
    }
    for (const fs::path& path : content.unreadable) {
      if (path == here || wanted(path)) found.unreadable.push_back(path);
    }
  });
  for (auto* paths : {&found.files, &found.hidden, &found.unreadable}) {
    std::sort(paths->begin(), paths->end());
  }
  return found;
}

}  // namespace oasis
