#include "data/clip_index.h"

#include <fmt/format.h>
#include <unistd.h>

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
#include "core/files/input_identity.h"
#include "core/files/json_file.h"
#include "core/files/shared_readings.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "core/on_threads.h"
#include "core/progress.h"
#include "core/short_list.h"
#include "data/media/checks/checked_dataset.h"
#include "data/media/frame_pairing.h"
#include "data/media/image_sequence.h"
#include "data/media/look_at_file.h"
#include "media/image/tiff_directories.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

/// The version of the index and of shared readings. Increase it when the same file gives another
/// entry. An index of another version is discarded.
constexpr int kIndexVersion = 3;

// What is known of files, by their keys.
using Known = std::map<std::string, Found>;

Found found_of(const Json& item, const fs::path& file) {
  Found found{{file, item.at("width"), item.at("height"), item.at("frames"), item.at("still"),
               item.at("cuts").get<std::vector<std::int64_t>>()},
              std::nullopt};
  for (const auto& [number, pts, position] :
       item.value("key_frames", std::vector<std::array<std::int64_t, 3>>())) {
    found.clip.key_frames.push_back({number, pts, position});
  }
  found.clip.cuts_known = item.value("cuts_known", true);
  found.clip.deinterlace = item.value("deinterlace", false);
  if (item.contains("matrix")) {
    found.matrix = MatrixTag{item.at("matrix"), item.at("matrix_guessed")};
  }
  found.pages = item.value("pages", false);
  return found;
}

Json item_of(const std::string& key, const Found& found) {
  const auto& [clip, problem, tag, pages] = found;
  Json item = {{"key", key},
               {"path", utf8_name(clip.path)},
               {"width", clip.width},
               {"height", clip.height},
               {"frames", clip.frames},
               {"still", clip.still},
               {"cuts", clip.cuts}};
  if (!clip.cuts_known) item["cuts_known"] = false;
  if (clip.deinterlace) item["deinterlace"] = true;
  for (const auto& [number, pts, position] : clip.key_frames) {
    item["key_frames"].push_back({number, pts, position});
  }
  if (tag) item.update({{"matrix", tag->matrix}, {"matrix_guessed", tag->guessed}});
  if (pages) item["pages"] = true;
  return item;
}

/// Like `look_at`, but shares successful readings with other runs if `options` allow it.
Found look_up(const fs::path& path, const IndexOptions& options, const Json& settings,
              Progress& progress) {
  const auto note_frames = [&](std::int64_t done, std::int64_t expected) {
    if (std::max(done, expected) < kFilmFrames) return;
    progress.note(fmt::format("{}: {}{} frames", path.filename().string(), done,
                              done <= expected ? fmt::format("/{}", expected) : ""));
  };
  const auto read = [&] {
    Found found =
        look_at(path, options.pass_hdr, options.dataset.layout != Layout::files, note_frames);
    found.pages = !found.problem && !media::describe_unread_pages(path).empty();
    return found;
  };
  if (!options.shared || ::access(path.c_str(), R_OK) != 0) return read();
  const std::string key =
      fmt::format("{} {} {}", fs::canonical(path).string(), file_stamp(path), settings.dump());
  if (const auto shared = find_shared_reading(key)) {
    Found found = found_of(Json::parse(*shared), path);
    if (!options.dataset.reopen || still_opens(found.clip)) return found;
  }
  Found found = read();
  if (!found.problem) share_reading(key, item_of("", found).dump());
  return found;
}

void write_cache(const fs::path& path, const Json& settings, const Known& known) {
  if (path.empty()) return;
  Json clips = Json::array();
  for (const auto& [key, found] : known) {
    if (found.problem) continue;  // A repair may leave the stamp as it is.
    if (key == utf8_name(found.clip.path)) continue;  // whether it changes cannot be seen
    clips.push_back(item_of(key, found));
  }
  try {
    const Json json = {{"settings", settings}, {"clips", clips}};
    write_file(path, json.dump() + "\n");
  } catch (const Error& error) {
    log::warn("cannot save the clip index: {}", error.what());
  }
}

// The sound ones among `files` that an earlier run has read. An unreadable cache counts as empty.
// A clip that failed to index is tried again in every run.
Known read_cache(const fs::path& path, const Json& settings,
                 const std::map<std::string, fs::path>& files) {
  Known known;
  if (std::error_code error; !fs::exists(path, error)) return known;
  try {
    const Json json = read_json<Json>(path);
    if (json.at("settings") != settings) return known;
    for (const Json& item : json.at("clips")) {
      const auto file = files.find(item.at("key").get<std::string>());
      if (file != files.end()) known.emplace(file->first, found_of(item, file->second));
    }
  } catch (const std::exception&) {
    log::warn("{}: the index cannot be read; rebuilding it", path.string());
    known.clear();
  }
  return known;
}

/// Forgets the clips that can no longer be opened, and returns whether there were any.
bool forget_unopenable(Known& known, int threads) {
  std::vector<Found*> all;
  for (auto& entry : known) all.push_back(&entry.second);
  on_threads(threads, all.size(), [&](std::size_t i, std::size_t) {
    if (!still_opens(all[i]->clip)) all[i]->problem.emplace();
  });
  return std::erase_if(known, [](const auto& entry) { return entry.second.problem; }) > 0;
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
  // All ranks read the failed clips again, and must not rewrite the cache for that.
  bool changed = !fs::exists(cache);
  std::mutex mutex;
  Progress progress("indexing", "clips", std::ssize(files));
  std::exception_ptr failure;
  try {
    on_threads(options.threads, files.size(), [&](std::size_t i, std::size_t) {
      Found found = look_up(files[i].second, options, settings, progress);
      progress.note("");
      const std::lock_guard lock(mutex);
      changed |= !found.problem;
      known.insert_or_assign(files[i].first, std::move(found));
      progress.update(++done);
      if (!changed || seconds_since(kept) < pause) return;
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
  if (changed) write_cache(cache, settings, known);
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
  const bool is_short =
      clip.kind == FoundClip::Kind::frames && clip.images > 0 && clip.images <= kShortSequence;
  return utf8_name(is_short ? shallow_folder_key(clip.path, clip.images) : file_key(clip.path));
}

/// A clip of a dataset, with the cache keys of it and of its LQ partner, if that is used.
struct Selected {
  const DatasetClip* clip;
  std::string hq_key, lq_key;
};

/// The clips that `options` ask for; `files` gets their paths.
std::vector<Selected> select_clips(const Dataset& dataset, const IndexOptions& options,
                                   std::map<std::string, fs::path>& files, ClipIndex& index) {
  const auto add = [&files](const FoundClip& clip) {
    return files.emplace(cache_key(clip), clip.path).first->first;
  };
  std::vector<Selected> selected;
  std::set<std::pair<std::string, std::string>> seen;
  for (const DatasetClip& clip : dataset.clips) {
    const FoundClip& hq = clip.hq;
    const FoundClip* partner = clip.lq && options.pairs ? &*clip.lq : nullptr;
    if (options.each_once && !seen.emplace(fs::absolute(hq.path).lexically_normal(),
                                           partner == nullptr ? "" : partner->path)
                                  .second) {
      continue;
    }
    if (hq.kind == FoundClip::Kind::photo && !options.stills && !hq.listed) {
      ++index.skipped_photos;
    } else {
      selected.push_back({&clip, add(hq), partner == nullptr ? "" : add(*partner)});
    }
  }
  return selected;
}

/// Reads the matrices that pairs of videos still lack; false if there were none.
bool add_matrices(const std::vector<Selected>& selected, int threads, Known& known) {
  std::set<Found*> lacking;
  for (const auto& [clip, hq_key, lq_key] : selected) {
    if (lq_key.empty() || !clip->lq || clip->hq.kind != FoundClip::Kind::video ||
        clip->lq->kind != FoundClip::Kind::video) {
      continue;
    }
    for (Found* found : {&known.at(hq_key), &known.at(lq_key)}) {
      if (!found->matrix && !found->problem) lacking.insert(found);
    }
  }
  const std::vector<Found*> videos(lacking.begin(), lacking.end());
  on_threads(threads, videos.size(), [&](std::size_t i, std::size_t) {
    videos[i]->matrix = read_matrix_tag(videos[i]->clip.path);
  });
  return !videos.empty();
}

/// Reduces a clip to the frames at `places`, unless those are none or all.
void take_frames(Clip& clip, FrameNumbers places) {
  std::erase_if(places, [&clip](std::int64_t place) { return place >= clip.frames; });
  if (places.empty() || std::ssize(places) == clip.frames) return;
  clip.frames = std::ssize(places);
  clip.cuts = cuts_among(places, clip.cuts);
  clip.places = std::move(places);
}

/// Gives both halves of a pair the frames that they share. Returns a warning if that is not all.
std::string take_paired_frames(const FoundClip& found_hq, const FoundClip& found_lq, Clip& hq,
                               Clip& lq) {
  const PairedFrames paired = pair_frames(found_hq, hq.frames, found_lq, lq.frames);
  const bool listed = !found_hq.places.empty() || !found_lq.places.empty();
  const std::int64_t unpaired = hq.frames + lq.frames - 2 * std::ssize(paired.hq);
  if (paired.hq.empty() || unpaired == 0) return {};
  take_frames(hq, paired.hq);
  take_frames(lq, paired.lq);
  hq.cuts = unite(hq.cuts, cuts_among(paired.lq, {}));
  if (hq.places.empty()) hq.places = paired.hq;  // so that `cuts` count beside those found later
  if (listed) return {};
  return fmt::format("{} and {}: skipped {} that the other has no number for", hq.path.string(),
                     lq.path.string(), counted(unpaired, "frame"));
}

/// Completes `clip`, the HQ half, with its partner, or says what is wrong with the pair.
std::optional<ClipProblem> add_partner(const DatasetClip& pair, const Found& hq, const Found& lq,
                                       const DatasetOptions& options, Clip& clip,
                                       std::vector<std::string>& warnings) {
  if (lq.problem) return lq.problem;
  Clip partner = lq.clip;
  if (pair.lq) {
    std::string warning = take_paired_frames(pair.hq, *pair.lq, clip, partner);
    if (!warning.empty()) warnings.push_back(std::move(warning));
    if (hq.matrix && lq.matrix) {
      clip.untagged_matrix = partner.untagged_matrix = matrix_of_pair(*hq.matrix, *lq.matrix);
    }
  }
  if (auto mismatch = find_mismatch(clip, partner, options.scale)) return mismatch;
  if (!pair.mismatch.empty()) {
    return ClipProblem{clip.path, ClipProblem::Kind::mismatched,
                       pair.mismatch + "; data.check_content=false turns the content checks off"};
  }
  clip.lq = std::make_shared<const Clip>(std::move(partner));
  return std::nullopt;
}

SampleLimits limits_of(std::vector<Clip> refused, const IndexOptions& options) {
  // No setting admits a smaller frame, or a video of one frame.
  constexpr int least_side = 64;
  std::erase_if(refused, [](const Clip& clip) {
    return std::min(clip.width, clip.height) < least_side || (!clip.still && clip.frames < 2);
  });
  if (refused.empty()) return {};
  const auto limit = [&refused](const auto& value, std::int64_t needed) -> std::int64_t {
    const auto middle = refused.begin() + (std::ssize(refused) - 1) / 2;
    std::ranges::nth_element(refused, middle, {}, value);
    return value(*middle) < needed ? value(*middle) : 0;
  };
  const auto frames = [&](const Clip& clip) {
    return clip.still ? options.least_frames : clip.frames;
  };
  return {limit(frames, options.least_frames),
          limit([](const Clip& clip) { return clip.width; }, options.least_width),
          limit([](const Clip& clip) { return clip.height; }, options.least_height)};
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
  const Dataset dataset = read_checked_dataset(source, options, cache.parent_path());
  const std::vector<Selected> selected = select_clips(dataset, options, unknown, index);
  static_cast<DatasetNotes&>(index) = dataset;
  Json settings = {{"format", kIndexVersion}, {"pass_hdr", options.pass_hdr}};
  if (options.dataset.layout != Layout::files) settings["deinterlace"] = true;
  Known known = read_cache(cache, settings, unknown);
  if (options.dataset.reopen && forget_unopenable(known, options.threads)) {
    write_cache(cache, settings, known);
  }
  std::erase_if(unknown, [&](const auto& file) { return known.contains(file.first); });
  if (!unknown.empty()) {
    look_at_all({unknown.begin(), unknown.end()}, options, cache, settings, known);
  }
  if (add_matrices(selected, options.threads, known)) write_cache(cache, settings, known);

  std::vector<Clip> refused;
  std::set<std::string> paged;
  for (const auto& [found, hq_key, lq_key] : selected) {
    const Found& hq = known.at(hq_key);
    Clip clip = hq.clip;
    clip.relative = found->hq.relative;
    std::optional<ClipProblem> problem = hq.problem;
    if (!problem && lq_key.empty()) {
      take_frames(clip, found->hq.places);
    } else if (!problem) {
      problem = add_partner(*found, hq, known.at(lq_key), options.dataset, clip, index.warnings);
    }
    if (!problem) {
      problem = refuse(clip, options);
      if (problem) refused.push_back(clip);
    }
    if (problem) {
      index.problems.push_back(*problem);
    } else {
      index.clips.push_back(std::move(clip));
      for (const Found* used : {&hq, lq_key.empty() ? &hq : &known.at(lq_key)}) {
        if (used->pages) paged.insert(used->clip.path);
      }
    }
  }
  if (!paged.empty()) {  // This warning comes first, because training shows only the first few.
    const std::size_t shown = options.dataset.check == ContentCheck::all ? paged.size() : 3;
    index.warnings.insert(
        index.warnings.begin(),
        "only the first page of a TIFF file is read; split those with several pages: " +
            short_list({paged.begin(), paged.end()}, shown));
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
