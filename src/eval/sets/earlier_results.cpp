#include "eval/sets/earlier_results.h"

#include <fmt/format.h>

#include <fstream>
#include <set>
#include <string>
#include <system_error>

#include "core/files/folder_search.h"
#include "media/result_mark.h"
#include "model/user_code.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

/// The upscaled clips may have been deleted, so only the results file shows whose scores these are.
bool holds_other_results(const fs::path& file, const infer::ModelRecord& model) try {
  if (std::error_code error; !fs::is_regular_file(file, error)) return false;
  auto versions = read_results(file).versions;
  const std::string settings = versions["model_settings"];
  const std::string program = versions["model_program"];
  return versions["model"] != model.text || (!program.empty() && program != model.program) ||
         (!settings.empty() && settings != model.settings.text()) ||
         model::match_adapter(versions["model_adapter"], model.adapter) !=
             model::AdapterMatch::same;
} catch (const Error&) {
  return true;  // An unreadable file is kept as well.
}

bool starts_like_results(const fs::path& file) {
  std::string start(64, ' ');
  std::ifstream(file).read(start.data(), std::ssize(start));
  return start.find("oasis-eval results") != std::string::npos;
}

}  // namespace

std::vector<fs::path> list_set_files(const fs::path& folder, bool is_of_run) {
  std::vector<fs::path> files = read_folder(folder).files;
  std::erase_if(files, [&](const fs::path& file) {
    if (file.extension() != ".json") return true;
    if (is_of_run) return false;
    std::error_code error;
    const bool is_set =
        fs::exists(folder / "summary.csv", error) || fs::exists(folder / file.stem(), error);
    return !is_set || !starts_like_results(file);
  });
  return files;
}

void set_other_results_aside(const fs::path& output, const std::vector<ListedSet>& sets,
                             const infer::ModelRecord& model) {
  std::set<std::string> names;
  for (const ListedSet& set : sets) names.insert(set.name);
  for (fs::path file : list_set_files(output, /*is_of_run=*/false)) {
    // A set always has both files, unlike most reports that a user saves here.
    if (fs::exists(file.replace_extension(".csv"))) names.insert(file.stem().string());
  }
  std::vector<std::string> files = {"summary.csv"};
  for (const std::string& name : names) {
    if (!holds_other_results(output / (name + ".json"), model)) continue;
    files.insert(files.end(), {name + ".csv", name + ".json"});
  }
  if (files.size() == 1) return;
  fs::path aside;
  for (int n = 1; aside.empty() || fs::exists(fs::symlink_status(aside)); ++n) {
    aside = output / fmt::format("earlier-{}", n);
  }
  std::error_code error;
  fs::create_directory(aside, error);
  for (const std::string& file : files) {
    if (!error && fs::exists(output / file)) fs::rename(output / file, aside / file, error);
  }
  if (error) {
    throw Error(fmt::format("cannot move another model's scores to {}: {}; choose another --output",
                            aside.string(), error.message()));
  }
  log::info("moved the scores of another model or other settings to {}", aside.string());
}

void rename_earlier_clips(const TestSet& set, const fs::path& folder) {
  if (set.lq != set.gt) return;  // The names have changed only where one folder holds both.
  for (const ClipPair& clip : set.clips) {
    if (!clip.problem.empty()) continue;
    fs::path name = clip.reference.lexically_relative(set.gt);
    if (!fs::is_directory(clip.reference)) name.replace_extension();
    const fs::path earlier = folder / (name += ".mkv"), now = folder / (clip.name + ".mkv");
    if (fs::exists(now) || media::stored_fingerprint(earlier).empty()) continue;
    std::error_code error;  // If this fails, the clip is upscaled again.
    fs::create_directories(now.parent_path(), error);
    fs::rename(earlier, now, error);
    fs::remove(earlier.parent_path(), error);  // This removes only an empty folder.
  }
}

}  // namespace oasis::eval
