#include "data/media/dataset_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <regex>
#include <span>
#include <sstream>
#include <system_error>
#include <utility>

#include "core/files/folder_search.h"
#include "core/files/home_path.h"
#include "core/files/path_list.h"
#include "data/media/name_marks.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

bool is_there(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

/// Strips the surrounding whitespace and quotes.
std::string bare_field(const std::string& field) {
  constexpr const char* around = " \t\"'";
  const auto begin = field.find_first_not_of(around);
  if (begin == std::string::npos) return {};
  return field.substr(begin, field.find_last_not_of(around) + 1 - begin);
}

/// Parses a line of fields separated by tabs or commas: the HQ path, then an LQ path or meta
/// information. Further fields are ignored. Returns nullopt if there is only one field or the HQ
/// path does not exist.
std::optional<ListedClip> entry_of_fields(const std::string& line, const fs::path& root) {
  static const std::regex meta_info(R"(\(?[\d\s,]{0,64}\)?)");
  const char separator = line.find('\t') == std::string::npos ? ',' : '\t';
  std::vector<std::string> fields;
  std::istringstream text(line);
  for (std::string field; std::getline(text, field, separator);) {
    if (!bare_field(field).empty()) fields.push_back(bare_field(field));
  }
  if (fields.size() < 2 || !is_there(root / path_from(fields[0]))) return std::nullopt;
  ListedClip entry{fields[0], root / path_from(fields[0])};
  for (const std::string& lq : {fields[1], without_meta_info(fields[1])}) {
    entry.lq = root / path_from(lq);
    if (is_there(entry.lq)) break;
  }
  if (std::regex_match(fields[1], meta_info) && (separator == '\t' || !is_there(entry.lq))) {
    entry.lq.clear();
  }
  return entry;
}

ListedClip entry_of(const std::string& line, const fs::path& root) {
  const auto in_root = [&root](const std::string& name) { return root / path_from(name); };
  if (is_there(in_root(line))) return {line, in_root(line)};
  if (const auto entry = entry_of_fields(line, root)) return *entry;
  const std::string name = without_meta_info(line);
  return {name, in_root(name)};
}

std::int64_t count_in(const fs::path& folder, std::span<const ListedClip> entries) {
  return std::ranges::count_if(
      entries, [&](const ListedClip& entry) { return is_there(folder / entry.name); });
}

/// The subfolders, relative to the dataset's root, that contain some of a list's first entries.
struct ListRoots {
  std::vector<fs::path> hq, lq;
};

ListRoots find_roots(const fs::path& root, std::span<const ListedClip> entries) {
  constexpr int deepest = 3;
  constexpr std::size_t most_folders = 10'000, tried_entries = 8;
  const auto first = entries.first(std::min(entries.size(), tried_entries));
  ListRoots roots;
  std::vector<fs::path> level = {""};
  for (int depth = 0; depth < deepest && level.size() <= most_folders; ++depth) {
    const bool found_above = !roots.hq.empty();
    std::vector<fs::path> next;
    for (const fs::path& parent : level) {
      if (found_above && read_marks(parent, true).role != Role::lq) continue;
      const FolderContent content = read_folder(root / parent);
      for (const fs::path& folder : content.folders) {
        const fs::path below = parent / folder.filename();
        const bool is_lq = read_marks(below, true).role == Role::lq;
        (count_in(folder, first) == 0 ? next : is_lq ? roots.lq : roots.hq).push_back(below);
      }
    }
    level = std::move(next);
  }
  const auto is_copy = [](const fs::path& hq) { return read_marks(hq, true).format_of_role; };
  if (!std::ranges::all_of(roots.hq, is_copy)) std::erase_if(roots.hq, is_copy);
  return roots;
}

fs::path fullest_root(const fs::path& list, const fs::path& root,
                      const std::vector<fs::path>& candidates,
                      std::span<const ListedClip> entries) {
  if (candidates.size() == 1) return candidates.front();
  std::vector<std::pair<std::int64_t, fs::path>> ranked;
  ranked.reserve(candidates.size());
  for (const fs::path& each : candidates)
    ranked.emplace_back(-count_in(root / each, entries), each);
  std::ranges::sort(ranked);
  if (ranked[0].first < ranked[1].first) return ranked[0].second;
  throw Error(
      ExitCode::usage,
      fmt::format("{}: its clips are both in {} and in {}: move the list into the folder "
                  "that is meant, or set data.train to that and data.train_list to the list",
                  list.string(), (root / ranked[0].second).string(),
                  (root / ranked[1].second).string()));
}

}  // namespace

std::string without_meta_info(const std::string& line) {
  static const std::regex info(R"(\s+(\d+\s+)?\(\d+, ?\d+(, ?\d+)?\)(\s+\d+)?$|\s+\d+$)");
  constexpr std::size_t longest = 64;
  const std::size_t skipped = line.size() - std::min(line.size(), longest);
  const std::string end = line.substr(skipped);
  std::smatch found;
  return std::regex_search(end, found, info) ? line.substr(0, skipped) + found.prefix().str()
                                             : line;
}

std::vector<ListedClip> read_dataset_list(const fs::path& list, const fs::path& root) {
  const fs::path base = root.empty() ? list.parent_path() : root;
  std::vector<ListedClip> entries;
  for (const ListedPath& line : read_path_list(list)) {
    entries.push_back(entry_of(line.name, base));
    entries.back().line = line.line;
  }
  if (std::ranges::all_of(entries, [](const auto& entry) { return entry.name.starts_with('/'); }) ||
      std::ranges::any_of(entries, [](const auto& entry) { return is_there(entry.path); })) {
    return entries;
  }
  const fs::path searched = base.empty() ? "." : base;
  const ListRoots roots = find_roots(searched, entries);
  if (roots.hq.empty()) return entries;
  const fs::path hq = fullest_root(list, searched, roots.hq, entries);
  std::vector<ListedClip> found;
  const auto add_all_in = [&](const fs::path& folder) {
    for (const ListedClip& entry : entries) {
      found.push_back({folder / entry.name, base / folder / entry.name, {}, entry.line});
    }
  };
  add_all_in(hq);
  for (const fs::path& lq : roots.lq) {
    if (read_marks(lq, true).key == read_marks(hq, true).key) add_all_in(lq);
  }
  return found;
}

}  // namespace oasis::data
