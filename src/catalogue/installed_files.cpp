#include "catalogue/installed_files.h"

#include <fmt/format.h>

#include <fstream>

#include "catalogue/places.h"
#include "core/files/hash_cache.h"
#include "core/files/write_file.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

/// The file in each installed model's folder that lists its files' hashes, in sha256sum(1) format.
constexpr const char* sums_name = "SHA256SUMS";

/// Returns the hashes that were recorded when `folder` was installed, by file name. Each has the
/// form "sha256:HEX", like the result of `file_hash`.
std::map<std::string, std::string> read_sums(const fs::path& folder) {
  std::map<std::string, std::string> sums;
  std::ifstream lines(folder / sums_name);
  for (std::string sum, name; lines >> sum && std::getline(lines >> std::ws, name);) {
    sums[name] = "sha256:" + sum;
  }
  return sums;
}

}  // namespace

void write_sums(const fs::path& folder, const std::vector<File>& files) {
  std::map<std::string, std::string> sums;
  for (const File& file : files) {
    sums[file.name] = file.sha256;
    if (!file.sha256.empty()) continue;
    log::info("{}: no published hash; recording the hash of the download for oasis-models verify",
              file.name);
  }
  std::string text;
  for (const auto& there : fs::directory_iterator(folder)) {
    const std::string name = there.path().filename().string();
    std::string& sum = sums[name];
    if (sum.empty()) sum = known_hashes().hash(there.path()).substr(std::string("sha256:").size());
    text += fmt::format("{}  {}\n", sum, name);
  }
  write_file(folder / sums_name, text);
}

fs::path installed(const Entry& entry) {
  std::error_code error;
  const bool ours = entry.sources.empty();
  fs::path folder = ours ? entry.folder : models_folder() / entry.name;
  if (!fs::exists(folder / (ours ? "model.yaml" : sums_name), error)) return {};
  for (const auto& there : fs::directory_iterator(folder, error)) {
    // A dangling symlink means that the download cache it pointed into has been emptied.
    if (!fs::exists(there.path(), error)) return {};
  }
  return folder;
}

fs::path installed_intact(const Entry& entry) {
  fs::path folder = installed(entry);
  if (folder.empty() || entry.sources.empty()) return folder;
  for (const auto& [name, sum] : read_sums(folder)) {
    if (!fs::exists(folder / name) || known_hashes().hash(folder / name) != sum) return {};
  }
  return folder;
}

std::vector<std::string> changed_files(const Entry& entry) {
  const fs::path folder = installed(entry);
  std::vector<std::string> changed;
  if (entry.sources.empty()) {
    for (const auto& file : model::verify_files(folder)) {
      if (file.state == model::FileState::changed) changed.push_back(file.name);
    }
    return changed;
  }
  for (const auto& [name, sum] : read_sums(folder)) {
    const fs::path file = folder / name;
    if (!fs::exists(file) || known_hashes().refresh(file) != sum) changed.push_back(name);
  }
  return changed;
}

std::string describe_damage(const Entry& entry, const fs::path& file) {
  const auto sums = read_sums(file.parent_path());
  const auto sum = sums.find(file.filename());
  if (sum == sums.end() || known_hashes().hash(file) == sum->second) return "";
  return fmt::format(
      "{} is damaged (its SHA-256 has changed since it was installed): run oasis-models get {}",
      file.string(), entry.name);
}

std::int64_t installed_size(const Entry& entry) {
  std::int64_t total = 0;
  for (const auto& there : fs::directory_iterator(installed(entry))) {
    if (there.is_regular_file()) total += static_cast<std::int64_t>(there.file_size());
  }
  return total;
}

fs::path installed_file(const std::string& name) {
  const auto all = Catalogue::load();
  std::vector<fs::path> names = {name};
  if (name.ends_with(".pth")) names.push_back(fs::path(name).replace_extension(".safetensors"));
  if (name.ends_with(".safetensors")) names.push_back(fs::path(name).replace_extension(".pth"));
  for (const fs::path& each : names) {
    for (const Entry& entry : all.entries()) {
      const fs::path folder = installed(entry);
      if (folder.empty() || !fs::exists(folder / each)) continue;
      const std::string damage = describe_damage(entry, folder / each);
      if (!damage.empty()) throw Error(ExitCode::unreadable_input, damage);
      return folder / each;
    }
  }
  return {};
}

}  // namespace oasis::catalogue
