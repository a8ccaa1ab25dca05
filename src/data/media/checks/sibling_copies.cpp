#include "data/media/checks/sibling_copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/files/file_hash.h"
#include "core/files/home_path.h"
#include "core/interrupt.h"
#include "data/media/checks/same_content.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

/// Clips by their path below a folder, without extension.
using ClipsBelow = std::map<std::string, const FoundClip*>;
/// The subfolders of a folder. The folder itself stands for the files in it.
using Siblings = std::map<std::string, ClipsBelow>;

/// More subfolders than this are a collection of clips, not versions of the same ones.
constexpr std::size_t kMostVersions = 16;

/// Those of each folder that has several, likely versions and upper folders first.
std::vector<Siblings> find_siblings(const std::vector<DatasetClip>& clips) {
  std::vector<std::string> paths;
  paths.reserve(clips.size());
  for (const DatasetClip& clip : clips) {
    std::filesystem::path path = clip.hq.path.lexically_normal();
    if (clip.hq.kind == FoundClip::Kind::frames) path /= "";
    paths.push_back(path.replace_extension().string());
  }
  std::string_view common = paths.front();
  for (const std::string& path : paths) {
    common = {common.begin(), std::ranges::mismatch(common, path).in1};
  }
  std::map<std::string, Siblings> by_parent;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const std::string& path = paths[i];
    for (std::size_t begin = common.rfind('/') + 1;;) {  // 0 without a slash
      const std::size_t slash = path.find('/', begin);
      const std::size_t end = slash == std::string::npos ? begin : slash + 1;
      by_parent[path.substr(0, begin)][path.substr(0, end)][path.substr(end)] = &clips[i].hq;
      if (end == begin || end == path.size()) break;
      begin = end;
    }
  }
  std::vector<Siblings> all;
  for (auto& [parent, siblings] : by_parent) {
    if (siblings.size() > 1) all.push_back(std::move(siblings));
  }
  std::ranges::stable_sort(all, {}, [](const Siblings& siblings) {
    return std::tuple(siblings.size() > kMostVersions,
                      std::ranges::count(siblings.rbegin()->first, '/'));
  });
  return all;
}

/// A few clips of a folder, chosen so that a copy of the folder yields their counterparts: some
/// whose names recur in a sibling, and the first, the middle and the last.
std::set<const FoundClip*> clips_to_compare(const ClipsBelow& clips,
                                            const std::map<std::string_view, int>& uses) {
  constexpr std::size_t by_name = 4;
  std::set<const FoundClip*> chosen;
  std::map<std::size_t, const FoundClip*> recurring;
  std::size_t place = 0;
  for (const auto& [name, clip] : clips) {
    if (uses.at(name) > 1) recurring[hash_text(name)] = clip;
    if (recurring.size() > by_name) recurring.erase(recurring.begin());
    if (place == 0 || place == clips.size() / 2 || place + 1 == clips.size()) chosen.insert(clip);
    ++place;
  }
  for (const auto& [hash, clip] : recurring) chosen.insert(clip);
  return chosen;
}

struct ComparedFolder {
  std::string path;
  std::size_t begin = 0, end = 0;  ///< of its clips among those of all siblings
};

class SiblingComparison {
 public:
  /// Reads as many folders as `budget` clips allow, and reduces it.
  SiblingComparison(const Siblings& siblings, std::size_t& budget, Signatures& signatures)
      : is_collection_(siblings.size() > kMostVersions), signatures_(signatures) {
    std::map<std::string_view, int> uses;
    for (const auto& [folder, clips] : siblings) {
      for (const auto& [name, clip] : clips) ++uses[name];
    }
    for (const auto& [folder, clips] : siblings) {
      const auto chosen = clips_to_compare(clips, uses);
      if (chosen.size() > budget) break;
      budget -= chosen.size();
      const std::string path = folder.size() > 1 ? folder.substr(0, folder.size() - 1) : ".";
      folders_.push_back({path, clips_.size(), clips_.size() + chosen.size()});
      clips_.insert(clips_.end(), chosen.begin(), chosen.end());
    }
    leads_ = lead_frames(clips_, signatures);
  }

  void run(const std::string& key, std::vector<std::string>& duplicates) const {
    for (auto second = folders_.begin(); second != folders_.end(); ++second) {
      throw_if_interrupted();
      for (auto first = folders_.begin(); first != second; ++first) {
        if (!compare(*first, *second, key)) continue;
        duplicates.push_back(fmt::format("{} and {}", first->path, second->path));
        break;
      }
    }
  }

 private:
  Footage compare_clips(std::size_t a, std::size_t b) const {
    // Neighbours in a large collection are often cut from one shot.
    const LeadFrame &first = leads_[a], &second = leads_[b];
    const bool suspect = is_collection_ ? first.thumbnail.width != second.thumbnail.width &&
                                              first.resembles_in_place(second)
                                        : first.resembles(second);
    if (!suspect) return Footage::different;
    return compare_footage(*clips_[a], *clips_[b], /*thorough=*/true, signatures_);
  }

  /// Throws for degraded copies; true for identical ones.
  bool compare(const ComparedFolder& first, const ComparedFolder& second,
               const std::string& key) const {
    std::vector<std::pair<std::size_t, std::size_t>> copies;
    std::size_t identical = 0;
    for (std::size_t a = first.begin; a < first.end; ++a) {
      Footage closest = Footage::different;
      std::size_t partner = 0;
      for (std::size_t b = second.begin; b < second.end && closest != Footage::identical; ++b) {
        const Footage footage = compare_clips(a, b);
        if (footage > closest) std::tie(closest, partner) = std::pair(footage, b);
      }
      if (closest == Footage::identical) ++identical;
      if (closest == Footage::copy) copies.emplace_back(a, partner);
    }
    const std::size_t fewer = std::min(first.end - first.begin, second.end - second.begin);
    if (2 * copies.size() < fewer) return 2 * identical >= fewer;
    const auto [a, b] = copies.front();
    const auto quality = [this](std::size_t i) {
      return std::tuple(leads_[i].thumbnail.width, leads_[i].thumbnail.detail);
    };
    const bool first_is_hq = quality(a) >= quality(b);
    const std::string hq = as_typed(first_is_hq ? first.path : second.path);
    const std::string lq = as_typed(first_is_hq ? second.path : first.path);
    throw Error(
        ExitCode::usage,
        fmt::format("{0} and {1} hold the same clips in different quality, such as {3} and {4}, so "
                    "they cannot both be ground truth. If {0} is, set {2}={0} and {2}_lq={1} to "
                    "pair them, or name such folders hq and lq. {5}",
                    hq, lq, key, clips_[first_is_hq ? a : b]->path.string(),
                    clips_[first_is_hq ? b : a]->path.string(), kContentCheckHint));
  }

  bool is_collection_;
  Signatures& signatures_;
  std::vector<ComparedFolder> folders_;
  std::vector<const FoundClip*> clips_;
  std::vector<LeadFrame> leads_;
};

}  // namespace

void refuse_sibling_copies(Dataset& dataset, const std::string& key, ContentCheck check,
                           Signatures& signatures) {
  if (check == ContentCheck::off || dataset.clips.empty()) return;
  const std::size_t checked = checked_items(dataset.clips.size(), check).size();
  const bool sampled = checked < dataset.clips.size();
  std::size_t budget = sampled ? checked : std::string::npos;
  std::vector<std::string> duplicates;
  for (const Siblings& siblings : find_siblings(dataset.clips)) {
    dataset.sampled = dataset.sampled || sampled;
    SiblingComparison(siblings, budget, signatures).run(key, duplicates);
  }
  if (duplicates.empty()) return;
  dataset.warnings.push_back(fmt::format(
      "{} hold identical clips, which therefore count twice{}", duplicates.front(),
      duplicates.size() == 1 ? "" : fmt::format("; so do {} more folders", duplicates.size() - 1)));
}

}  // namespace oasis::data
