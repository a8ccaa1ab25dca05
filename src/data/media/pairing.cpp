#include "data/media/pairing.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "data/media/checks/same_content.h"
#include "data/media/exclusion.h"
#include "data/media/name_marks.h"

namespace oasis::data {
namespace {

struct Version {
  const FoundClip* clip = nullptr;
  MarkedName marks = {};
  bool excluded = false;
  std::vector<Version*> partners = {};  ///< for an HQ version, its LQ versions
  bool matched = false;  ///< this version, or one with the same key, is part of a pair
  /// For an LQ version, the result of comparing its content with the HQ clip.
  PairVerdict verdict = PairVerdict::undecided;
};

/// A candidate pair: an HQ version and an LQ version whose names match.
using Proposal = std::pair<Version*, Version*>;

class Pairing {
 public:
  Pairing(const DatasetOptions& options, Signatures& signatures, Dataset& dataset)
      : options_(options),
        two_paths_(!options.lq.empty()),
        signatures_(signatures),
        dataset_(dataset) {}

  LeftOut run(const FoundClips& found, const FoundClips& lq) {
    read_names(found, lq);
    for (Version& hq : hq_) {
      Version*& best = hq_by_key_[hq.marks.key];
      if (best == nullptr || hq_rank(hq) < hq_rank(*best)) best = &hq;
    }
    std::vector<Proposal> proposals = propose();
    drop_wrong_guesses(proposals);
    for (const auto& [high, low] : proposals) {
      high->partners.push_back(low);
      low->matched = true;
      homes_.insert(low->marks.home);
    }
    for (Version& hq : hq_) hq.matched = !hq_by_key_.at(hq.marks.key)->partners.empty();
    for (Version& hq : hq_) add_hq(hq);
    for (const Version& low : lq_) add_lonely_lq(low);
    return left_out_;
  }

 private:
  static std::tuple<bool, bool> hq_rank(const Version& version) {
    return {version.marks.role != Role::hq, version.marks.other_format};
  }

  void read_names(const FoundClips& found, const FoundClips& lq) {
    std::vector<const FoundClip*> clips;
    std::vector<ClipName> names;
    for (const FoundClips* side : {&found, &lq}) {
      const Role role = !two_paths_ ? Role::none : side == &lq ? Role::lq : Role::hq;
      for (const FoundClip& clip : side->clips) {
        clips.push_back(&clip);
        names.push_back({clip.stem(), clip.kind == FoundClip::Kind::frames, role});
      }
    }
    std::vector<MarkedName> marks = read_all_marks(names);
    const bool one_each = found.clips.size() == 1 && lq.clips.size() == 1;
    Exclusion exclusion(options_.exclude);
    for (std::size_t i = 0; i < clips.size(); ++i) {
      if (one_each) marks[i].key.clear();
      if (!clips[i]->lq.empty() || options_.layout == Layout::files) marks[i].role = Role::none;
      const bool is_lq = marks[i].role == Role::lq, excluded = exclusion.covers(*clips[i]);
      if (excluded) ++left_out_.excluded;
      // An excluded HQ clip is kept for now, so that its LQ clips are dropped with it.
      if (is_lq && excluded) continue;
      (is_lq ? lq_ : hq_).push_back({clips[i], std::move(marks[i]), excluded});
    }
    exclusion.require_all_used();
  }

  std::vector<Proposal> propose() {
    if (lq_.empty() || hq_.empty()) return {};
    std::set<std::string> hq_keys;
    for (const Version& hq : hq_) hq_keys.insert(hq.marks.key);
    std::map<std::string, std::vector<Version*>> variants;
    for (Version& lq : lq_) {
      variants[lq.marks.variant].push_back(&lq);
      if (lq.marks.plain_role) homes_.insert(lq.marks.home);
    }
    std::vector<Proposal> proposals;
    for (const auto& [variant, versions] : variants) {
      std::set<std::string> keys;
      for (const Version* lq : versions) keys.insert(lq->marks.key);
      const auto partners = match_names(std::move(keys), hq_keys);
      for (Version* lq : versions) {
        const auto partner = partners.find(lq->marks.key);
        if (partner != partners.end()) proposals.emplace_back(hq_by_key_.at(partner->second), lq);
      }
    }
    return proposals;
  }

  /// Whether the clip is explicitly LQ: by the user's options, or by an unambiguous folder name
  /// such as "lq".
  bool is_stated(const Version& lq) const {
    return two_paths_ || options_.layout == Layout::pairs || lq.marks.plain_role;
  }

  /// Compares the content of guessed pairs and stores the verdicts. Returns the number of pairs
  /// that differ, and the number that match.
  std::pair<std::int64_t, std::int64_t> judge_guesses(const std::vector<Proposal>& guesses) {
    std::vector<ClipRefs> pairs;
    pairs.reserve(guesses.size());
    for (const auto& [hq, lq] : guesses) pairs.emplace_back(hq->clip, lq->clip);
    const auto verdicts = judge_pairs(pairs, options_.check, signatures_);
    for (std::size_t i = 0; i < guesses.size(); ++i) {
      if (verdicts[i] != PairVerdict::undecided) guesses[i].second->verdict = verdicts[i];
    }
    const auto different = std::ranges::count(verdicts, PairVerdict::different) +
                           std::ranges::count(verdicts, PairVerdict::clearly_different);
    const auto undecided = std::ranges::count(verdicts, PairVerdict::undecided);
    return {different, std::ssize(verdicts) - different - undecided};
  }

  /// Drops the guessed pairs whose content does not match. If most guesses for a folder are right,
  /// the folder does hold LQ, and its mismatched pairs are kept with a warning.
  void drop_wrong_guesses(std::vector<Proposal>& proposals) {
    std::vector<Proposal> guesses;
    std::map<std::string, std::vector<Proposal>> by_folder;
    for (const auto& [hq, lq] : proposals) {
      if (is_stated(*lq)) continue;
      guesses.emplace_back(hq, lq);
      by_folder[lq->marks.role_folder + "/" + lq->marks.variant].emplace_back(hq, lq);
    }
    if (judge_guesses(guesses).first == 0) return;
    std::set<const Version*> wrong;
    for (auto& [folder, group] : by_folder) {
      const auto [different, confirmed] = judge_guesses(group);
      if (different == 0 || confirmed > different) continue;
      std::erase_if(group, [](const Proposal& guess) {
        const PairVerdict verdict = guess.second->verdict;
        return verdict == PairVerdict::same || verdict == PairVerdict::out_of_step;
      });
      for (const auto& [hq, lq] : group) {
        wrong.insert(lq);
        dataset_.findings.push_back({Finding::Kind::wrong_guess, hq->clip->path, lq->clip->path});
      }
    }
    std::erase_if(proposals, [&](const Proposal& each) { return wrong.contains(each.second); });
    for (Version& lq : lq_) {
      if (wrong.contains(&lq)) lq.marks.role = Role::none;
    }
    for (const auto& [hq, lq] : guesses) {
      if (wrong.contains(lq)) hq->marks.role = Role::none;
    }
  }

  /// Keeps the LQ versions at the requested scale, or else those whose names state no scale. Among
  /// them, the main format is preferred to a copy in another format, such as GT-Video.
  void choose_partners(Version& hq) {
    if (hq.partners.empty()) return;
    const auto rank = [this](const Version* lq) {
      const std::int64_t scale = lq->marks.scale;
      const int fit = options_.scale == 0 || scale == options_.scale ? 0 : scale == 0 ? 1 : 2;
      return std::tuple(fit, lq->marks.other_format);
    };
    const auto best = rank(*std::ranges::min_element(hq.partners, {}, rank));
    left_out_.copies += static_cast<std::int64_t>(
        std::erase_if(hq.partners, [&](const Version* lq) { return rank(lq) != best; }));
  }

  bool needs_partner(const Version& version) const {
    return two_paths_ || options_.layout == Layout::pairs ||
           (version.marks.role != Role::none && homes_.contains(version.marks.home));
  }

  /// Whether `hq` is a copy of another HQ clip in another format, such as GT_YCbCr beside GT. This
  /// also applies to datasets without LQ.
  bool repeats_in_other_format(const Version& hq) const {
    const MarkedName& best = hq_by_key_.at(hq.marks.key)->marks;
    return hq.marks.role == Role::hq && hq.marks.other_format && hq.marks.format_of_role &&
           best.role == Role::hq && !best.other_format;
  }

  void add_hq(Version& hq) {
    if (hq.excluded) return;
    choose_partners(hq);
    for (const Version* lq : hq.partners) {
      dataset_.clips.push_back({*hq.clip, *lq->clip, lq->marks.variant, is_stated(*lq)});
      note_verdict(lq->verdict, {hq.clip, lq->clip}, dataset_.findings);
    }
    if (!hq.clip->lq.empty()) {
      dataset_.clips.push_back({*hq.clip, clip_at(hq.clip->lq, hq.clip->lq), {}, /*stated=*/true});
    } else if (hq.matched || repeats_in_other_format(hq)) {
      left_out_.copies += hq.partners.empty() ? 1 : 0;
    } else if (needs_partner(hq)) {
      dataset_.problems.push_back(
          {hq.clip->path, ClipProblem::Kind::unpaired, "no LQ clip has its name"});
    } else {
      dataset_.clips.push_back({*hq.clip});
    }
  }

  void add_lonely_lq(const Version& lq) {
    if (lq.matched || (two_paths_ && !options_.list.empty())) return;
    if (needs_partner(lq)) {
      dataset_.problems.push_back(
          {lq.clip->path, ClipProblem::Kind::unpaired, "it is LQ, and no HQ clip has its name"});
    } else {
      dataset_.clips.push_back({*lq.clip});
    }
  }

  const DatasetOptions& options_;
  bool two_paths_;
  Signatures& signatures_;
  Dataset& dataset_;
  std::vector<Version> hq_, lq_;
  /// For each key, the preferred HQ version, which gets the LQ partners.
  std::map<std::string, Version*> hq_by_key_;
  /// The folders (`MarkedName::home`) in which every HQ or LQ clip should have a partner.
  std::set<std::string> homes_;
  LeftOut left_out_;
};

}  // namespace

LeftOut pair_clips_into(Dataset& dataset, const FoundClips& found, const FoundClips& lq,
                        const DatasetOptions& options, Signatures& signatures) {
  return Pairing(options, signatures, dataset).run(found, lq);
}

}  // namespace oasis::data
