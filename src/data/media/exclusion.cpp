#include "data/media/exclusion.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "core/files/home_path.h"
#include "core/files/path_list.h"
#include "data/media/dataset_list.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

std::string normal_text(const fs::path& path) {
  const fs::path normal = path.lexically_normal();
  return normal.has_filename() ? normal.string() : normal.parent_path().string();
}

}  // namespace

Exclusion::Exclusion(const std::vector<std::string>& entries) {
  for (const std::string& entry : entries) {
    const fs::path path = path_from(entry);
    if (std::error_code error; is_path_list(path) && fs::is_regular_file(path, error)) {
      for (const ListedPath& line : read_path_list(path)) add(without_meta_info(line.name));
    } else {
      add(entry);
    }
  }
}

void Exclusion::add(const std::string& entry) {
  if (!entry.empty()) {
    by_text_.emplace(normal_text(entry), entries_.size());
    by_text_.emplace(normal_text(fs::absolute(path_from(entry))), entries_.size());
  }
  entries_.push_back(entry);
  used_.push_back(false);
}

bool Exclusion::covers(const FoundClip& clip) {
  if (entries_.empty()) return false;
  bool covered = false;
  const auto look_up = [&](const std::string& text) {
    const auto [first, end] = by_text_.equal_range(text);
    for (auto entry = first; entry != end; ++entry) used_[entry->second] = covered = true;
  };
  const auto look_up_with_folders = [&](const std::string& text) {
    for (auto end = text.find('/', 1); end != std::string::npos; end = text.find('/', end + 1)) {
      look_up(text.substr(0, end));
    }
    look_up(text);
  };
  look_up_with_folders(normal_text(fs::absolute(clip.path)));
  for (std::string name : {normal_text(clip.relative), normal_text(clip.stem())}) {
    while (!name.empty()) {
      look_up_with_folders(name);
      name.erase(0, std::min(name.find('/'), name.size() - 1) + 1);
    }
  }
  return covered;
}

void Exclusion::require_all_used() const {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (used_[i]) continue;
    throw Error(ExitCode::usage,
                fmt::format("data.exclude: no clip or folder of the dataset is named '{}': correct "
                            "or remove this entry",
                            entries_[i]));
  }
}

}  // namespace oasis::data
