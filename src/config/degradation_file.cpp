#include "config/degradation_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "config/shipped_config.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "core/program.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::config {
namespace {

namespace fs = std::filesystem;

bool is_existing_file(const fs::path& path) { return fs::exists(path) && !fs::is_directory(path); }

bool has_same_values(const fs::path& a, const fs::path& b) {
  try {
    return load_degradation(a).flattened() == load_degradation(b).flattened();
  } catch (const Error&) {
    return false;
  }
}

fs::path degradation_beside(const fs::path& configuration, const fs::path& name) {
  const fs::path folder = configuration.parent_path();
  for (fs::path file : {folder / "degrade" / name, folder / name}) {
    // A bare name beside the configuration, such as stage1, would be another configuration.
    if (file != folder / name && !file.has_extension()) file += ".yaml";
    if (is_existing_file(file) && !fs::equivalent(file, configuration)) return file;
  }
  return {};
}

}  // namespace

std::string find_degradation(const std::string& name, const fs::path& configuration) {
  std::set<std::string> names = {"bicubic", "stage1", "stage2"};
  std::string word = small_letters(name);
  const bool is_builtin = names.contains(word);
  const fs::path path = is_builtin ? fs::path(word) : path_from(name);
  const fs::path beside = configuration.empty() ? "" : degradation_beside(configuration, path);
  const fs::path file =
      !is_builtin && is_existing_file(path) ? path : find_shipped_config("degrade/" + word);
  thread_local std::set<fs::path> reported;
  if (!file.empty() && !beside.empty() && !fs::equivalent(file, beside) &&
      !has_same_values(file, beside) && reported.insert(beside).second) {
    log::warn("degradation {} means {}. To use {}, which differs, set degradation to that path",
              name, file.string(), beside.string());
  }
  if (is_builtin) return word;
  if (!file.empty() || !beside.empty()) return file.empty() ? beside : file;
  std::error_code none_bundled;
  for (const auto& entry : fs::directory_iterator(shipped_path("configs/degrade"), none_bundled)) {
    if (entry.path().extension() == ".yaml") names.insert(entry.path().stem());
  }
  throw Error(ExitCode::usage,
              fmt::format("degradation: '{}' is not an existing file or one of: {}", name,
                          fmt::join(names, ", ")));
}

std::string degradation_settings(const std::string& name) {
  const bool is_stage = name == "stage1" || name == "stage2";
  const fs::path file = is_stage ? find_shipped_config("degrade/" + name) : fs::path(name);
  return name == "bicubic" || file.empty() ? "" : load_degradation(file).dump();
}

}  // namespace oasis::config
