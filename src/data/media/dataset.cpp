#include "data/media/dataset.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>

#include "core/files/folder_search.h"
#include "core/files/path_list.h"
#include "core/interrupt.h"
#include "data/media/look_at_file.h"
#include "data/media/name_marks.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// Every file as a clip; only a list can name a folder of frames.
FoundClips search_files(const fs::path& path) {
  FoundClips found;
  std::vector<fs::path> files = {path};
  if (fs::is_directory(path)) {
    FoundFiles below = find_files(path, [](const fs::path& file) {
      return media::is_video_file(file) || media::is_image_file(file);
    });
    files = std::move(below.files);
    found.unreadable = std::move(below.unreadable);
    found.hidden = std::ssize(below.hidden);
  } else if (is_path_list(path)) {
    files.clear();
    for (const ListedPath& file : read_path_list(path)) files.push_back(file.path);
  }
  std::ranges::sort(files);
  const bool listed = !fs::is_directory(path);
  for (const fs::path& file : files) {
    found.clips.push_back(
        clip_at(file, file.lexically_relative(listed ? path.parent_path() : path)));
    found.clips.back().listed = listed;
  }
  return found;
}

struct Version {
  const FoundClip* clip;
  MarkedName marks;
  std::vector<const Version*> partners = {};  ///< LQ versions of this HQ one
  bool matched = false;                       ///< this or an equal version is part of a pair
};

/// Pairs HQ and LQ clips by the marks in their names.
class Pairing {
 public:
  Pairing(const FoundClips& found, const FoundClips& lq, const DatasetOptions& options)
      : options_(options), two_paths_(!options.lq.empty()) {
    const bool one_each = found.clips.size() == 1 && lq.clips.size() == 1;
    for (const FoundClips* side : {&found, &lq}) {
      for (const FoundClip& clip : side->clips) {
        MarkedName marks = read_marks(clip.stem(), clip.kind == FoundClip::Kind::frames);
        if (one_each) marks.key.clear();
        if (two_paths_) marks.role = side == &lq ? Role::lq : Role::hq;
        if (!clip.lq.empty() || options.layout == Layout::files) marks.role = Role::none;
        (marks.role == Role::lq ? lq_ : hq_).push_back({&clip, std::move(marks)});
      }
    }
    match();
  }

  void add_to(Dataset& dataset) {
    for (Version& hq : hq_) {
      choose_partners(hq);
      for (const Version* lq : hq.partners) {
        dataset.clips.push_back({*hq.clip, *lq->clip, lq->marks.variant});
      }
      if (!hq.clip->lq.empty()) {
        dataset.clips.push_back({*hq.clip, clip_at(hq.clip->lq, hq.clip->lq)});
      } else if (hq.matched) {
        copies_ += hq.partners.empty() ? 1 : 0;
      } else if (needs_partner(hq)) {
        dataset.problems.push_back(
            {hq.clip->path, ClipProblem::Kind::unpaired, "no LQ clip has its name"});
      } else {
        dataset.clips.push_back({*hq.clip});
      }
    }
    for (const Version& lq : lq_) {
      if (lq.matched || (two_paths_ && !options_.list.empty())) continue;
      if (needs_partner(lq)) {
        dataset.problems.push_back(
            {lq.clip->path, ClipProblem::Kind::unpaired, "it is LQ, and no HQ clip has its name"});
      } else {
        dataset.clips.push_back({*lq.clip});
      }
    }
  }

  /// Clips that repeat a pair's, at another scale or in another format.
  std::int64_t copies() const { return copies_; }

 private:
  void match() {
    if (lq_.empty() || hq_.empty()) return;
    const auto rank = [](const Version& version) {
      return std::tuple(version.marks.role != Role::hq, version.marks.video_copy);
    };
    std::map<std::string, Version*> hq_by_key;
    std::set<std::string> hq_keys;
    for (Version& hq : hq_) {
      Version*& best = hq_by_key[hq.marks.key];
      if (best == nullptr || rank(hq) < rank(*best)) best = &hq;
      hq_keys.insert(hq.marks.key);
    }
    std::map<std::string, std::vector<Version*>> variants;
    for (Version& lq : lq_) {
      variants[lq.marks.variant].push_back(&lq);
      if (lq.marks.plain_role) homes_.insert(lq.marks.home);
    }
    for (const auto& [variant, versions] : variants) {
      std::set<std::string> keys;
      for (const Version* lq : versions) keys.insert(lq->marks.key);
      const auto partners = match_names(std::move(keys), hq_keys);
      for (Version* lq : versions) {
        const auto partner = partners.find(lq->marks.key);
        if (partner == partners.end()) continue;
        hq_by_key.at(partner->second)->partners.push_back(lq);
        lq->matched = true;
        homes_.insert(lq->marks.home);
      }
    }
    for (Version& hq : hq_) hq.matched = !hq_by_key.at(hq.marks.key)->partners.empty();
  }

  /// Keeps the versions at the wanted scale, else those that state none; frames before a video
  /// copy.
  void choose_partners(Version& hq) {
    if (hq.partners.empty()) return;
    const auto rank = [this](const Version* lq) {
      const std::int64_t scale = lq->marks.scale;
      const int fit = options_.scale == 0 || scale == options_.scale ? 0 : scale == 0 ? 1 : 2;
      return std::tuple(fit, lq->marks.video_copy);
    };
    const auto best = rank(*std::ranges::min_element(hq.partners, {}, rank));
    copies_ += static_cast<std::int64_t>(
        std::erase_if(hq.partners, [&](const Version* lq) { return rank(lq) != best; }));
  }

  bool needs_partner(const Version& version) const {
    return two_paths_ || options_.layout == Layout::pairs ||
           (version.marks.role != Role::none && homes_.contains(version.marks.home));
  }

  const DatasetOptions& options_;
  bool two_paths_;
  std::vector<Version> hq_, lq_;
  std::set<std::string> homes_;  ///< in which every clip with a role should have a partner
  std::int64_t copies_ = 0;
};

void require_dataset_path(const fs::path& path) {
  if (std::error_code error; path.empty() || fs::exists(path, error)) return;
  throw Error(ExitCode::usage,
              fmt::format("{}: there is no such folder, list or file", path.string()));
}

}  // namespace

Dataset find_dataset(const fs::path& path, const DatasetOptions& options) {
  for (const fs::path& each : {path, options.lq, options.list}) require_dataset_path(each);
  if (std::error_code error; !options.lq.empty() && fs::equivalent(path, options.lq, error)) {
    return find_dataset(path, {{}, options.list, Layout::pairs, options.scale});
  }
  FoundClips found, lq;
  if (options.layout == Layout::files) {
    found = search_files(path);
  } else {
    found = search_clips(path, options.list);
    if (!options.lq.empty()) lq = search_clips(options.lq);
    std::erase_if(found.clips, [&lq](const FoundClip& clip) {  // LQ may lie inside the HQ folder
      return std::ranges::binary_search(lq.clips, clip.path, {}, &FoundClip::path);
    });
    split_photo_folders({&found, &lq}, options.layout, /*single_frames=*/false);
  }
  Dataset dataset;
  dataset.hidden = found.hidden + lq.hidden;
  for (const FoundClips* side : {&found, &lq}) {
    for (const fs::path& each : side->unreadable) {
      dataset.problems.push_back({each, ClipProblem::Kind::unreadable,
                                  "it cannot be opened, is a broken link, or holds no clip"});
    }
  }
  Pairing pairing(found, lq, options);
  pairing.add_to(dataset);
  std::ranges::stable_sort(dataset.clips, {},
                           [](const DatasetClip& clip) -> const fs::path& { return clip.hq.path; });
  const auto pairs =
      std::ranges::count_if(dataset.clips, [](const auto& clip) { return clip.lq.has_value(); });
  dataset.summary = describe(found);
  if (!options.lq.empty()) dataset.summary += fmt::format(" with LQ of {}", describe(lq));
  if (pairs > 0)
    dataset.summary = fmt::format("{} among {}", counted(pairs, "pair"), dataset.summary);
  if (pairing.copies() > 0) {
    dataset.summary += fmt::format(", without {} at another scale or in another format",
                                   counted(pairing.copies(), "copy", "copies"));
  }
  if (pairs == 0 && (options.layout == Layout::pairs || !options.lq.empty())) {
    throw Error(ExitCode::usage,
                fmt::format("{}: no HQ and LQ clip have matching names among {}; docs/datasets.md "
                            "shows how pairs are named",
                            path.string(), dataset.summary));
  }
  return dataset;
}

std::string describe_new_reading(const fs::path& path, DatasetOptions options) {
  options.layout = Layout::automatic;
  const Dataset now = find_dataset(path, options);
  const FoundClips before = search_files(path);
  if (!std::ranges::equal(now.clips, before.clips, [](const DatasetClip& a, const FoundClip& b) {
        return !a.lq && a.hq.path == b.path;
      })) {
    return fmt::format("as {}, not as {}", now.summary, describe(before));
  }
  for (const FoundClip& clip : before.clips) {
    throw_if_interrupted();
    if (clip.kind == FoundClip::Kind::video && is_flagged_interlaced(clip.path)) {
      return fmt::format("with {} deinterlaced", clip.path.string());
    }
  }
  return {};
}

}  // namespace oasis::data
