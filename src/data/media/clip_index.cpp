#include "data/clip_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "core/clock.h"
#include "core/files/file_hash.h"
#include "core/files/json_file.h"
#include "core/files/write_file.h"
#include "core/on_threads.h"
#include "core/progress.h"
#include "data/media/dataset.h"
#include "data/media/image_sequence.h"
#include "data/media/look_at_file.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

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
      found.clip.cuts_known = item.value("cuts_known", true);
      found.clip.deinterlace = item.value("deinterlace", false);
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
    if (!clip.cuts_known) item["cuts_known"] = false;
    if (clip.deinterlace) item["deinterlace"] = true;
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
  Progress progress("indexing", "clips", std::ssize(files));
  std::exception_ptr failure;
  try {
    on_threads(options.threads, files.size(), [&](std::size_t i, std::size_t) {
      Found found =
          look_at(files[i].second, options.pass_hdr, options.dataset.layout != Layout::files);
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

std::optional<ClipProblem> find_mismatch(const Clip& hq, const Clip& lq, std::int64_t scale) {
  const auto is_scaled = [&](std::int64_t by) {
    return std::max(std::abs(hq.width - by * lq.width), std::abs(hq.height - by * lq.height)) < by;
  };
  std::string detail;
  if (!is_scaled(1) && !is_scaled(scale)) {
    detail = fmt::format(
        "it is {}x{} and its LQ {} is {}x{}; an x{} model needs LQ of {}x{} or of "
        "equal size",
        hq.width, hq.height, lq.path.string(), lq.width, lq.height, scale, hq.width / scale,
        hq.height / scale);
  } else if (hq.frames != lq.frames) {
    detail = fmt::format("it has {} frames and its LQ {} has {}", hq.frames, lq.path.string(),
                         lq.frames);
  } else {
    return std::nullopt;
  }
  return ClipProblem{hq.path, ClipProblem::Kind::mismatched, detail};
}

// A short folder is known by its own time of change, which spares a request for each frame.
std::string cache_key(const FoundClip& clip) {
  if (clip.kind != FoundClip::Kind::frames) return file_key(clip.path);
  if (clip.images == 0 || clip.images > kShortSequence) {
    return fmt::format("{} {}", clip.path.string(), file_state(clip.path));
  }
  std::error_code error;
  return fmt::format("{} {} {}", clip.path.string(), clip.images,
                     fs::last_write_time(clip.path, error).time_since_epoch().count());
}

/// The cache keys of a clip and of its LQ partner, if any.
using PairKeys = std::pair<std::string, std::string>;

/// Those of the clips that `options` ask for; `files` gets their paths.
std::vector<PairKeys> select_clips(const Dataset& dataset, const IndexOptions& options,
                                   std::map<std::string, fs::path>& files, ClipIndex& index) {
  const auto add = [&files](const FoundClip& clip) {
    return files.emplace(cache_key(clip), clip.path).first->first;
  };
  std::vector<PairKeys> keys;
  std::set<std::pair<std::string, std::string>> seen;
  for (const auto& [hq, lq, variant] : dataset.clips) {
    const FoundClip* partner = lq && options.pairs ? &*lq : nullptr;
    if (options.each_once && !seen.emplace(fs::absolute(hq.path).lexically_normal(),
                                           partner == nullptr ? "" : partner->path)
                                  .second) {
      continue;
    }
    if (hq.kind == FoundClip::Kind::photo && !options.stills && !hq.listed) {
      ++index.skipped_photos;
    } else {
      keys.emplace_back(add(hq), partner == nullptr ? "" : add(*partner));
    }
  }
  return keys;
}

SampleLimits limits_of(std::vector<const Clip*> refused, const IndexOptions& options) {
  if (refused.empty()) return {};
  const auto limit = [&refused](const auto& value, std::int64_t needed) -> std::int64_t {
    const auto middle = refused.begin() + (std::ssize(refused) - 1) / 2;
    std::ranges::nth_element(refused, middle, {}, value);
    return value(*middle) < needed ? value(*middle) : 0;
  };
  const auto frames = [&](const Clip* clip) {
    return clip->still ? options.least_frames : clip->frames;
  };
  return {limit(frames, options.least_frames),
          limit([](const Clip* clip) { return clip->width; }, options.least_width),
          limit([](const Clip* clip) { return clip->height; }, options.least_height)};
}

}  // namespace

std::string to_string(ClipProblem::Kind kind) {
  constexpr std::array names = {"unreadable", "damaged",  "too short", "too small",
                                "HDR",        "unpaired", "mismatched"};
  return names[static_cast<std::size_t>(kind)];
}

ClipIndex index_clips(const fs::path& source, const IndexOptions& options, const fs::path& cache) {
  ClipIndex index;
  std::map<std::string, fs::path> unknown;
  std::vector<PairKeys> keys;
  {
    Dataset dataset = find_dataset(source, options.dataset);
    keys = select_clips(dataset, options, unknown, index);
    index.problems = std::move(dataset.problems);
    index.hidden = dataset.hidden;
    index.summary = dataset.summary;
  }
  Json settings = {{"format", 2}, {"pass_hdr", options.pass_hdr}};
  if (options.dataset.layout != Layout::files) settings["deinterlace"] = true;
  Known known = read_cache(cache, settings);
  std::erase_if(known, [&](const auto& entry) { return unknown.erase(entry.first) == 0; });
  if (!unknown.empty()) {
    look_at_all({unknown.begin(), unknown.end()}, options, cache, settings, known);
  }

  std::vector<const Clip*> refused;
  for (const auto& [hq_key, lq_key] : keys) {
    const Found& hq = known.at(hq_key);
    const Found* lq = lq_key.empty() ? nullptr : &known.at(lq_key);
    std::optional<ClipProblem> problem = hq.problem;
    if (!problem && lq != nullptr) {
      problem = lq->problem ? lq->problem : find_mismatch(hq.clip, lq->clip, options.dataset.scale);
    }
    if (!problem) {
      problem = refuse(hq.clip, options);
      if (problem) refused.push_back(&hq.clip);
    }
    if (problem) {
      index.problems.push_back(*problem);
      continue;
    }
    index.clips.push_back(hq.clip);
    if (lq != nullptr) index.clips.back().lq = std::make_shared<const Clip>(lq->clip);
  }
  index.fitting = limits_of(std::move(refused), options);
  return index;
}

void require_matching_pairs(const ClipIndex& index) {
  constexpr auto mismatched = ClipProblem::Kind::mismatched;
  const auto first = std::ranges::find(index.problems, mismatched, &ClipProblem::kind);
  if (first == index.problems.end()) return;
  const auto count = std::ranges::count(index.problems, mismatched, &ClipProblem::kind);
  throw Error(
      ExitCode::usage,
      fmt::format("{}: {}. Correct or remove {}", first->path.string(), first->detail,
                  count == 1
                      ? "this pair"
                      : fmt::format("the {} such pairs, which oasis-data check lists", count)));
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
