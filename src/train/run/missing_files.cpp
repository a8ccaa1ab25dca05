#include "train/run/missing_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "core/format_size.h"

namespace oasis::train {
namespace {

/// The entry of the catalogue that has a file of this name, if any, and the file's size.
std::pair<const catalogue::Entry*, std::int64_t> origin_of(const catalogue::Catalogue& known,
                                                           const std::string& name) {
  for (const auto& entry : known.entries()) {
    for (const auto& source : entry.sources) {
      for (const auto& file : source) {
        if (file.name == name) return {&entry, file.size};
      }
    }
  }
  return {};
}

}  // namespace

std::set<std::string> entries_for(const std::vector<MissingFile>& missing) {
  const auto known = catalogue::Catalogue::load();
  std::set<std::string> entries;
  for (const auto& file : missing) {
    const auto* entry = origin_of(known, file.path.filename().string()).first;
    if (entry != nullptr) entries.insert(entry->name);
    std::istringstream needed(file.entry);
    for (std::string name; needed >> name;) {
      if (catalogue::installed(known.at(name)).empty()) entries.insert(name);
    }
  }
  return entries;
}

std::string describe_missing(const std::string& where, const std::vector<MissingFile>& missing) {
  const auto known = catalogue::Catalogue::load();
  std::size_t width = 0;
  for (const auto& file : missing) width = std::max(width, file.path.string().size());
  std::string text =
      fmt::format("{} names {} that {} missing:\n", where, missing.size() == 1 ? "a file" : "files",
                  missing.size() == 1 ? "is" : "are");
  std::string commands;
  for (const auto& file : missing) {
    text += fmt::format("  {:<{}}  {}", file.path.string(), width, file.use);
    const auto [entry, size] = origin_of(known, file.path.filename().string());
    if (entry != nullptr) {
      text += fmt::format(", {}, by {}", format_size(size), entry->author);
    }
    text += '\n';
    if (!file.command.empty()) commands += fmt::format("  {}\n", file.command);
  }
  const auto entries = entries_for(missing);
  if (!entries.empty()) {
    commands = fmt::format("  oasis-models get {}\n", fmt::join(entries, " ")) + commands;
  }
  if (!commands.empty()) text += "To get them:\n" + commands;
  if (!entries.empty()) {
    text += fmt::format(
        "That downloads {}. mini-stage1.yaml trains a small model without any download.\n",
        catalogue::describe_download(entries));
  }
  text.pop_back();
  return text;
}

}  // namespace oasis::train
