#include "catalogue/catalogue.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <regex>
#include <set>
#include <utility>

#include "catalogue/fetch.h"
#include "catalogue/places.h"
#include "config/config_node.h"
#include "config/description.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "core/files/write_file.h"
#include "core/program.h"
#include "core/url.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

/// Names become names of files and folders here.
std::string plain_name(const config::ConfigNode& node, const std::string& key,
                       const std::string& name) {
  static const std::regex form(R"([A-Za-z0-9_-][A-Za-z0-9._-]{0,198})");
  if (!std::regex_match(name, form)) {
    node.fail(key, fmt::format("'{}' should be a name of letters, digits, '.', '_' and '-'", name));
  }
  return name;
}

File read_file(const config::ConfigNode& node) {
  File file;
  file.name = plain_name(node, "name", node.text("name"));
  file.size = node.integer("size", 0);
  static const std::regex hash("([0-9a-f]{64})?"), address("^(https?://|pypi:)");
  file.sha256 = node.text("sha256", "");
  if (!std::regex_match(file.sha256, hash)) {
    node.fail("sha256", "sha256 should be 64 lowercase hexadecimal digits");
  }
  if (node.has("archive")) {
    file.archive = std::make_shared<File>(read_file(node.child("archive")));
    file.member = node.text("member");
  } else {
    file.from = node.text("from");
    if (!std::regex_search(file.from, address)) {
      node.fail("from", "from should be a URL (https://...) or pypi:NAME==VERSION");
    }
    if (file.from.starts_with(hub_address) && file.sha256.empty()) {
      node.fail("from",
                "a Hugging Face file needs its sha256, and preferably a URL pinned to a commit, "
                ".../resolve/COMMIT/PATH; the file's page shows both");
    }
  }
  node.reject_unknown();
  return file;
}

std::vector<File> read_files(const config::ConfigNode& node, const std::string& key) {
  std::vector<File> files;
  for (const auto& item : node.items(key)) files.push_back(read_file(item));
  if (files.empty()) node.fail(key, fmt::format("{} should name at least one file", key));
  return files;
}

/// `beside` is the folder of the catalogue.
Entry read_entry(const config::ConfigNode& node, const std::string& name, const fs::path& beside) {
  Entry entry;
  entry.name = name;
  entry.summary = config::read_description(node, "summary");
  entry.needs = node.text("needs", "");
  entry.author = config::read_description(node, "author");
  entry.licence = config::read_description(node, "licence");
  entry.scale = node.integer("scale", entry.scale);
  if (!model::is_scale(entry.scale)) node.fail("scale", "scale should be 1, 2, 3, 4 or 8");
  entry.weak_denoise = node.text("weak_denoise", "");
  entry.convert = node.text("convert", "");
  for (const char* key : {"files", "or"}) {
    if (node.has(key)) entry.sources.push_back(read_files(node, key));
  }
  if (node.has("copies")) entry.copies = node.texts("copies");
  if (entry.sources.empty()) entry.folder = beside / path_from(node.text("folder", name));
  node.reject_unknown();
  return entry;
}

/// A name as it is compared with what people type: "RealESRGAN_x4plus".
std::string plain_letters(std::string name) {
  std::replace(name.begin(), name.end(), '_', '-');
  return config::small_letters(name);
}

/// Where `set_default_model` keeps the choice.
fs::path choice_file() { return settings_folder() / "default_model"; }

}  // namespace

std::int64_t download_size(const std::vector<File>& files) {
  std::set<std::string> archives;
  std::int64_t total = 0;
  for (const File& file : files) {
    const File& fetched = file.archive ? *file.archive : file;
    if (file.archive && !archives.insert(fetched.name).second) continue;
    if (fetched.size == 0) return 0;
    total += fetched.size;
  }
  return total;
}

model::Credit Entry::credit() const {
  if (sources.empty()) return {name, licence, fmt::format("{} by {}", name, author)};
  const File& first = sources.front().front();
  return {name, licence,
          fmt::format("{} by {}, {}", name, author,
                      without_secrets((first.archive ? *first.archive : first).from))};
}

Catalogue Catalogue::read(const fs::path& file) {
  Catalogue catalogue;
  const auto root = config::ConfigNode::load(file);
  for (const auto& [section, upscales] : {std::pair{"models", true}, {"weights", false}}) {
    if (!root.has(section)) continue;
    const auto entries = root.child(section);
    for (const std::string& name : entries.keys()) {
      catalogue.entries_.push_back(
          read_entry(entries.child(name), plain_name(entries, name, name), file.parent_path()));
      catalogue.entries_.back().upscales = upscales;
    }
  }
  root.reject_unknown();
  return catalogue;
}

Catalogue Catalogue::load() {
  Catalogue catalogue;
  const fs::path own = settings_folder() / "catalogue.yaml";
  if (fs::exists(own)) catalogue = read(own);
  // Unlike the user's file, this one does not change while a program runs.
  static const Catalogue shipped = [] {
    const fs::path file = shipped_path("models/catalogue.yaml");
    if (file.empty()) throw Error("cannot find models/catalogue.yaml: reinstall OASIS");
    return read(file);
  }();
  for (const Entry& entry : shipped.entries_) {
    if (catalogue.find(entry.name) == nullptr) catalogue.entries_.push_back(entry);
  }
  return catalogue;
}

const Entry* Catalogue::find(const std::string& name) const {
  const auto found = std::ranges::find(entries_, name, &Entry::name);
  return found == entries_.end() ? nullptr : &*found;
}

const Entry* Catalogue::owner_of(const std::string& sha256) const {
  const auto has_it = [&](const Entry& entry) {
    const auto is_it = [&](const File& file) { return file.sha256 == sha256; };
    return std::ranges::find(entry.copies, sha256) != entry.copies.end() ||
           std::ranges::any_of(entry.sources, [&](const std::vector<File>& files) {
             return std::ranges::any_of(files, is_it);
           });
  };
  const auto found = std::ranges::find_if(entries_, has_it);
  return sha256.empty() || found == entries_.end() ? nullptr : &*found;
}

const Entry* Catalogue::find_loosely(const std::string& name) const {
  if (const Entry* entry = find(name)) return entry;
  for (const Entry& entry : entries_) {
    if (plain_letters(entry.name) == plain_letters(name)) return &entry;
  }
  return nullptr;
}

const Entry& Catalogue::at(const std::string& name) const {
  if (const Entry* entry = find_loosely(name)) return *entry;
  std::vector<std::string> names;
  for (const Entry& entry : entries_) names.push_back(entry.name);
  const std::string near = config::nearest_name(name, names);
  throw Error(ExitCode::usage,
              fmt::format("unknown model '{}'{} oasis-models list shows the available models", name,
                          near.empty() ? ":" : fmt::format("; did you mean '{}'?", near)));
}

std::string default_model() {
  std::string name;
  std::getline(std::ifstream(choice_file()), name);
  return name;
}

void set_default_model(const std::string& name) {
  fs::create_directories(settings_folder());
  if (name.empty()) {
    fs::remove(choice_file());
    return;
  }
  write_file(choice_file(), name + "\n");
}

}  // namespace oasis::catalogue
