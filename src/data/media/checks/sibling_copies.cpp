#include "data/media/checks/sibling_copies.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/files/file_hash.h"
#include "core/interrupt.h"
#include "data/media/checks/same_content.h"

namespace oasis::data {
namespace {

/// Clips by their path below a folder, without extension.
using ClipsBelow = std::map<std::string, const FoundClip*>;
/// The clips of each subfolder of a folder. Files directly in the folder are listed under its own
/// path.
using Siblings = std::map<std::string, ClipsBelow>;

/// A folder with more subfolders than this is taken for a collection of different clips, not for
/// versions of the same clips.
constexpr std::size_t kMostVersions = 16;

/// Groups of sibling folders. Small groups near the root, the likeliest copies, come first.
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

/// Chooses a few clips of a folder, such that the same clips are chosen from a copy of the folder:
/// some whose names recur in a sibling, and the first, the middle and the last.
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
  /// The range of this folder's clips in `SiblingComparison::clips_`.
  std::size_t begin = 0, end = 0;
};

class SiblingComparison {
 public:
  /// Reads folders until `budget`, a number of clips, runs out, and subtracts the clips it read.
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

  void run(std::vector<Finding>& findings) const {
    for (auto second = folders_.begin(); second != folders_.end(); ++second) {
      throw_if_interrupted();
      for (auto first = folders_.begin(); first != second; ++first) {
        const auto finding = compare(*first, *second);
        if (!finding) continue;
        findings.push_back(*finding);
        break;
      }
    }
  }

 private:
  Footage compare_clips(std::size_t a, std::size_t b) const {
    // Clips in a large collection are often cut from one shot, so there only clips of different
    // widths are suspected of being copies.
    const LeadFrame &first = leads_[a], &second = leads_[b];
    const bool suspect = is_collection_ ? first.thumbnail.width != second.thumbnail.width &&
                                              first.resembles_in_place(second)
                                        : first.resembles(second);
    if (!suspect) return Footage::different;
    return compare_footage(*clips_[a], *clips_[b], signatures_);
  }

  std::optional<Finding> compare(const ComparedFolder& first, const ComparedFolder& second) const {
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
    if (2 * copies.size() < fewer) {
      if (2 * identical < fewer) return std::nullopt;
      return Finding{Finding::Kind::duplicates, first.path, second.path};
    }
    const auto [a, b] = copies.front();
    const auto quality = [this](std::size_t i) {
      return std::tuple(leads_[i].thumbnail.width, leads_[i].thumbnail.detail);
    };
    if (quality(a) >= quality(b)) return Finding{Finding::Kind::copies, first.path, second.path};
    return Finding{Finding::Kind::copies, second.path, first.path};
  }

  bool is_collection_;
  Signatures& signatures_;
  std::vector<ComparedFolder> folders_;
  std::vector<const FoundClip*> clips_;
  std::vector<LeadFrame> leads_;
};

}  // namespace

std::vector<Finding> find_sibling_copies(const std::vector<DatasetClip>& clips, ContentCheck check,
                                         Signatures& signatures) {
  if (check == ContentCheck::off || clips.empty()) return {};
  const std::size_t checked = checked_items(clips.size(), check).size();
  std::size_t budget = checked < clips.size() ? checked : std::string::npos;
  std::vector<Finding> findings;
  for (const Siblings& siblings : find_siblings(clips)) {
    SiblingComparison(siblings, budget, signatures).run(findings);
  }
  return findings;
}

}  // namespace oasis::data
