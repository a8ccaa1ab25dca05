#include "data/clip_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <exception>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "core/clock.h"
#include "core/files/file_hash.h"
#include "core/files/folder_search.h"
#include "core/files/json_file.h"
#include "core/files/path_list.h"
#include "core/files/write_file.h"
#include "core/on_threads.h"
#include "core/progress.h"
#include "data/media/look_at_file.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

FoundFiles find_sources(const fs::path& source, bool stills) {
  FoundFiles found;
  if (fs::is_directory(source)) {
    return find_files(source, [stills](const fs::path& path) {
      return media::is_video_file(path) || (stills && media::is_image_file(path));
    });
  }
  if (!fs::exists(source)) {
    throw Error(ExitCode::usage,
                fmt::format("{}: there is no such folder, list or file", source.string()));
  }
  if (is_path_list(source)) {
    for (const ListedPath& file : read_path_list(source)) found.files.push_back(file.path);
  } else {
    found.files.push_back(source);
  }
  std::sort(found.files.begin(), found.files.end());
  return found;
}

// What is known of files, by their keys.
using Known = std::map<std::string, Found>;

// What an earlier run has found; a cache that cannot be read counts as empty.
Known read_cache(const fs::path& path, const Json& settings) {
  Known known;
  if (std::error_code error; !fs::exists(path, error)) return known;
  try {
    const Json json = read_json<Json>(path);
    if (json.at("settings") != settings) return known;
    for (const Json& item : json.at("clips")) {
      // Of older caches photos, which may be cut, and films are looked at again.
      const bool is_film = item.at("frames") >= kFilmFrames && !item.contains("problem");
      if (item.at("still") ? !item.contains("whole") : is_film && !item.contains("key_frames")) {
        continue;
      }
      const std::string file = item.at("path");
      Found found{{file, item.at("width"), item.at("height"), item.at("frames"), item.at("still"),
                   item.at("cuts").get<std::vector<std::int64_t>>()},
                  std::nullopt};
      for (const auto& [number, pts, position] :
           item.value("key_frames", std::vector<std::array<std::int64_t, 3>>())) {
        found.clip.key_frames.push_back({number, pts, position});
      }
      if (item.contains("problem")) {
        found.problem = {file, item.at("problem").get<ClipProblem::Kind>(), item.at("detail")};
      }
      known.emplace(item.at("key"), std::move(found));
    }
  } catch (const std::exception&) {
    log::warn("{}: the index cannot be read; rebuilding it", path.string());
    known.clear();
  }
  return known;
}

void write_cache(const fs::path& path, const Json& settings, const Known& known) {
  Json clips = Json::array();
  for (const auto& [key, found] : known) {
    const auto& [clip, problem] = found;
    if (key == clip.path.string()) continue;  // whether it changes cannot be seen
    Json item = {{"key", key},
                 {"path", clip.path.string()},
                 {"width", clip.width},
                 {"height", clip.height},
                 {"frames", clip.frames},
                 {"still", clip.still},
                 {"cuts", clip.cuts}};
    if (clip.still) item["whole"] = true;
    if (!clip.still) item["key_frames"] = Json::array();
    for (const auto& [number, pts, position] : clip.key_frames) {
      item["key_frames"].push_back({number, pts, position});
    }
    if (problem) item.update({{"problem", problem->kind}, {"detail", problem->detail}});
    clips.push_back(std::move(item));
  }
  try {
    write_file(path, Json{{"settings", settings}, {"clips", clips}}.dump() + "\n");
  } catch (const Error& error) {
    log::warn("cannot save the clip index: {}", error.what());
  }
}

// Looks at files, given with their keys, and adds what it finds to `known`, which is kept in
// `cache` now and then, and at the end whatever happens.
void look_at_all(const std::vector<std::pair<std::string, fs::path>>& files,
                 const IndexOptions& options, const fs::path& cache, const Json& settings,
                 Known& known) {
  const auto start = std::chrono::steady_clock::now();
  auto kept = start;
  double pause = 60;  // seconds until the cache is written again
  std::int64_t done = 0;
  std::mutex mutex;
  Progress progress("indexing videos", "files", std::ssize(files));
  std::exception_ptr failure;
  try {
    on_threads(options.threads, files.size(), [&](std::size_t i, std::size_t) {
      Found found = look_at(files[i].second, options.pass_hdr);
      const std::lock_guard lock(mutex);
      known.insert_or_assign(files[i].first, std::move(found));
      progress.update(++done);
      if (seconds_since(kept) < pause) return;
      // A process that is killed loses a minute's work, or little of a long one's.
      const auto begin = std::chrono::steady_clock::now();
      write_cache(cache, settings, known);
      pause = std::max(60.0, 50 * seconds_since(begin));
      kept = std::chrono::steady_clock::now();
    });
  } catch (...) {
    failure = std::current_exception();
  }
  if (seconds_since(start) > 1) progress.finish();
  write_cache(cache, settings, known);
  if (failure) std::rethrow_exception(failure);
}

std::optional<ClipProblem> refuse(const Clip& clip, const IndexOptions& options) {
  if (clip.width < options.least_width || clip.height < options.least_height) {
    return ClipProblem{clip.path, ClipProblem::Kind::too_small,
                       fmt::format("{}x{}, at least {}x{} are needed", clip.width, clip.height,
                                   options.least_width, options.least_height)};
  }
  if (!clip.still && clip.frames < options.least_frames) {
    return ClipProblem{
        clip.path, ClipProblem::Kind::too_short,
        fmt::format("{} frames, at least {} are needed", clip.frames, options.least_frames)};
  }
  return std::nullopt;
}

}  // namespace

std::string to_string(ClipProblem::Kind kind) {
  constexpr std::array names = {"unreadable", "damaged", "too short", "too small", "HDR"};
  return names[static_cast<std::size_t>(kind)];
}

ClipIndex index_clips(const fs::path& source, const IndexOptions& options, const fs::path& cache) {
  const FoundFiles sources = find_sources(source, options.stills);
  const Json settings = {{"format", 2}, {"pass_hdr", options.pass_hdr}};
  const Known before = read_cache(cache, settings);
  Known known;
  std::map<std::string, fs::path> unknown;
  std::vector<std::string> keys;
  std::set<std::string> seen;
  for (const fs::path& file : sources.files) {
    if (!seen.insert(fs::absolute(file).lexically_normal()).second && options.each_once) continue;
    const std::string& key = keys.emplace_back(file_key(file));
    const auto found = before.find(key);
    if (found != before.end()) {
      known.insert(*found);
    } else {
      unknown.emplace(key, file);
    }
  }
  if (!unknown.empty()) {
    look_at_all({unknown.begin(), unknown.end()}, options, cache, settings, known);
  }

  ClipIndex index;
  index.hidden = static_cast<std::int64_t>(sources.hidden.size());
  for (const fs::path& path : sources.unreadable) {
    index.problems.push_back(
        {path, ClipProblem::Kind::unreadable, "it cannot be opened, or is a broken link"});
  }
  for (const std::string& key : keys) {
    const Found& each = known.at(key);
    if (each.problem) {
      index.problems.push_back(*each.problem);
    } else if (const auto problem = refuse(each.clip, options)) {
      index.problems.push_back(*problem);
    } else {
      index.clips.push_back(each.clip);
    }
  }
  return index;
}

std::vector<std::pair<std::int64_t, std::int64_t>> scenes_of(const Clip& clip) {
  std::vector<std::pair<std::int64_t, std::int64_t>> scenes;
  std::int64_t first = 0;
  for (const std::int64_t cut : clip.cuts) {
    scenes.emplace_back(first, cut - first);
    first = cut;
  }
  scenes.emplace_back(first, clip.frames - first);
  return scenes;
}

}  // namespace oasis::data
