#include "eval/weights.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <system_error>

#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "catalogue/places.h"
#include "core/files/file_hash.h"
#include "core/files/hash_cache.h"
#include "eval/metric.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

std::vector<catalogue::File> files_of_all_sources(const catalogue::Entry& entry) {
  std::vector<catalogue::File> files;
  for (const auto& source : entry.sources) files.insert(files.end(), source.begin(), source.end());
  return files;
}

bool is_published(const std::vector<catalogue::File>& files, const std::string& hash) {
  return std::ranges::any_of(files,
                             [&](const auto& file) { return hash == "sha256:" + file.sha256; });
}

}  // namespace

std::string weights_help() {
  const auto all = catalogue::Catalogue::load();
  std::string text =
      "Weight files of the metrics. Download them with oasis-models, or pass\n--weights FOLDER to "
      "load them by file name from your own folder. Files with a\nknown hash are verified.\n";
  for (const Metric& metric : all_metrics({})) {
    const auto& files = metric.files;
    if (files.empty()) {
      text += fmt::format("\n{}: needs no weights\n", metric.name);
      continue;
    }
    const auto entries = weights_of({metric.name}, {});
    text += fmt::format("\n{}: oasis-models get {}\n", metric.name, fmt::join(entries, " "));
    for (const auto& file : files) text += fmt::format("  {}\n", fmt::join(file.names, " or "));
    for (const auto& entry : entries) {
      for (const auto& file : files_of_all_sources(all.at(entry))) {
        text += fmt::format("  source: {}\n    sha256 {}\n",
                            (file.archive ? *file.archive : file).from, file.sha256);
      }
    }
  }
  return text;
}

WeightFolder::Found WeightFolder::find(const WeightFile& file) {
  const auto all = catalogue::Catalogue::load();
  const catalogue::Entry& entry = all.at(file.entry);
  const auto folder = folder_.empty() ? catalogue::installed(entry) : folder_;
  const auto files = files_of_all_sources(entry);
  const auto official = std::ranges::find(files, file.names.front(), &catalogue::File::name);
  std::error_code error;
  for (const auto& name : file.names) {
    const auto path = folder / name;
    if (folder.empty() || !std::filesystem::is_regular_file(path, error)) continue;
    auto& hash = hashes_[name];
    const bool is_installed = folder_.empty(), is_new = hash.empty();
    if (is_new) hash = is_installed ? known_hashes().hash(path) : file_hash(path);
    if (checked_ && is_installed) {
      const std::string damage = catalogue::describe_damage(entry, path);
      if (!damage.empty()) return {{}, damage, true};
    } else if (checked_ && is_new && official != files.end() &&
               path.extension() == ".safetensors" && !is_published(files, hash)) {
      // The user may have converted the published file, so another hash is no reason to refuse it.
      unverified_.insert(name);
      log::warn(
          "{} differs from the published file: unless you converted {} yourself, it is damaged or "
          "another network, and its scores are not the protocol's",
          path.string(), file.names.front());
    }
    // The published hash is that of the .pth; a copy in another container has its own, and a file
    // that is made of the published one has none.
    if (checked_ && official != files.end() && path.extension() != ".safetensors" &&
        hash != "sha256:" + official->sha256) {
      return {{},
              fmt::format("{} is not the official file: its hash is {}, not sha256:{}; download it "
                          "again, or pass --unchecked-weights",
                          path.string(), hash, official->sha256),
              true};
    }
    return {path, "", false};
  }
  if (!folder_.empty())
    return {{}, fmt::format("needs {} in --weights", file.names.front()), false};
  absent_.insert(file.entry);
  return {{}, kRunOasisModels + file.entry, false};
}

}  // namespace oasis::eval
