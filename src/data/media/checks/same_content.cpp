#include "data/media/checks/same_content.h"

#include <algorithm>
#include <array>
#include <span>

#include "data/media/frame_pairing.h"

namespace oasis::data {
namespace {

// Thresholds for the fields of `Likeness`. With the degradations of stage 2, a colour cast and a
// shift of 4 pixels, pairs of 480 pixels correlate by 0.84 or more, and unrelated clips by 0.44 or
// less. With LQ of 32x24 pixels, the figures are 0.49 and 0.47.
constexpr double kPairCorrelation = 0.6;
constexpr double kCopyCorrelation = 0.8;
constexpr double kSketchCorrelation = 0.7;
constexpr double kPairMotion = 0.25;  // above this motion, the clips of a pair must move alike
constexpr double kCopyMotion = 0.1;
constexpr double kLeastStep = 0.25;

/// The positions of the frames in a clip's signature. Only `compare_footage` uses the last two.
constexpr std::array<std::int64_t, 6> kProbes = {0, 4, 16, 64, 256, 1024};
constexpr std::size_t kUsualProbes = 4;

/// Returns the elements of `places` at the first `count` positions of `kProbes`. An empty `places`
/// stands for all frames of the clip.
FrameNumbers probes_among(const FrameNumbers& places, std::size_t count = kUsualProbes) {
  FrameNumbers chosen;
  for (const std::int64_t probe : std::span(kProbes).first(count)) {
    if (places.empty()) chosen.push_back(probe);
    if (probe < std::ssize(places)) chosen.push_back(places[static_cast<std::size_t>(probe)]);
  }
  return chosen;
}

/// Whether the frames have fewer than two pixels per thumbnail cell along a side, so that
/// degradations do not average out.
bool is_tiny(const Likeness& likeness) { return likeness.side < 2 * Thumbnail::kSide; }

double least_pair_correlation(const Likeness& likeness) {
  constexpr double if_tiny = 0.45, if_enlarged = 0.3;
  if (!is_tiny(likeness)) return kPairCorrelation;
  return likeness.side < Thumbnail::kSide ? if_enlarged : if_tiny;
}

bool moves_apart(const Likeness& likeness, double least_motion) {
  return !is_tiny(likeness) && likeness.motion > least_motion && likeness.step < kLeastStep;
}

/// Chooses the frames of a pair to compare. A video's length is not known yet, so it can only be
/// matched with the frames before the first gap in a folder's numbering.
PairedFrames probed_frames(const FoundClip& hq, const FoundClip& lq, const PairedFrames& paired) {
  if (!paired.hq.empty()) return {probes_among(paired.hq), probes_among(paired.lq)};
  FrameNumbers places = probes_among(hq.places.empty() ? lq.places : hq.places);
  for (const FrameNumbers* numbers : {&hq.numbers, &lq.numbers}) {
    std::erase_if(places, [numbers](std::int64_t place) {
      return place < std::ssize(*numbers) &&
             (*numbers)[static_cast<std::size_t>(place)] != numbers->front() + place;
    });
  }
  return {places, places};
}

/// Whether the LQ frames match their HQ frames clearly better under the pairing `other` than under
/// `chosen`.
bool fits_better(const FoundClip& hq, const FoundClip& lq, const PairedFrames& chosen,
                 const PairedFrames& other, Signatures& signatures) {
  FrameNumbers disputed, ours, theirs;
  const PairedFrames shared = pair_numbers(chosen.lq, other.lq, 0);
  for (std::size_t i = 0; i < shared.hq.size(); ++i) {
    const auto our = static_cast<std::size_t>(shared.hq[i]);
    const auto their = static_cast<std::size_t>(shared.lq[i]);
    if (chosen.hq[our] == other.hq[their]) continue;
    disputed.push_back(chosen.lq[our]);
    ours.push_back(chosen.hq[our]);
    theirs.push_back(other.hq[their]);
  }
  if (disputed.empty()) return false;
  const auto low = signatures.of(lq, probes_among(disputed));
  const Likeness now = compare_thumbnails(signatures.of(hq, probes_among(ours)), low);
  const Likeness then = compare_thumbnails(signatures.of(hq, probes_among(theirs)), low);
  constexpr double rounding = 0.002;
  return now.frames > 0 && then.mean >= kPairCorrelation &&
         1 - now.mean > 2 * (1 - then.mean) + rounding;
}

PairVerdict judge_pair(const FoundClip& hq, const FoundClip& lq, Signatures& signatures) {
  PairedFrames paired;
  if (!hq.numbers.empty() && !lq.numbers.empty()) {
    paired = pair_frames(hq, std::ssize(hq.numbers), lq, std::ssize(lq.numbers));
    // The numbering can mislead, so try the other pairings too: a missing first frame looks like
    // counting from 1, and renumbered frames look like missing ones.
    const FrameNumbers order =
        count_from(0, std::min(std::ssize(hq.numbers), std::ssize(lq.numbers)));
    for (const PairedFrames& other : {pair_numbers(hq.numbers, lq.numbers, 0), {order, order}}) {
      if (fits_better(hq, lq, paired, other, signatures)) return PairVerdict::out_of_step;
    }
  }
  const PairedFrames probed = probed_frames(hq, lq, paired);
  const auto originals = signatures.of(hq, probed.hq);
  const Likeness likeness = compare_thumbnails(originals, signatures.of(lq, probed.lq));
  if (likeness.frames == 0) return PairVerdict::undecided;
  if (likeness.mean >= least_pair_correlation(likeness)) {
    return moves_apart(likeness, kPairMotion) ? PairVerdict::different : PairVerdict::same;
  }
  const bool faint = std::ranges::all_of(originals, &Thumbnail::is_faint);
  return faint ? PairVerdict::different : PairVerdict::clearly_different;
}

bool differs_in_quality(const Thumbnail& first, const Thumbnail& second) {
  const auto [less, more] = std::minmax(first.detail, second.detail);
  return first.width != second.width || first.height != second.height || more > 1.25F * less;
}

}  // namespace

std::vector<std::size_t> checked_items(std::size_t count, ContentCheck check) {
  constexpr std::size_t most = 512, sampled = 256;
  if (check == ContentCheck::off) return {};
  std::vector<std::size_t> items(check == ContentCheck::all || count <= most ? count : sampled);
  for (std::size_t i = 0; i < items.size(); ++i) items[i] = i * count / items.size();
  return items;
}

std::vector<PairVerdict> judge_pairs(const std::vector<ClipRefs>& pairs, ContentCheck check,
                                     Signatures& signatures) {
  std::vector<PairVerdict> verdicts(pairs.size(), PairVerdict::undecided);
  const std::vector<std::size_t> items = checked_items(pairs.size(), check);
  signatures.for_each(items.size(), [&](std::size_t i) {
    const auto [hq, lq] = pairs[items[i]];
    verdicts[items[i]] = judge_pair(*hq, *lq, signatures);
  });
  return verdicts;
}

void note_verdict(PairVerdict verdict, ClipRefs pair, std::vector<Finding>& findings) {
  if (verdict < PairVerdict::out_of_step) return;
  const bool shifted = verdict == PairVerdict::out_of_step;
  findings.push_back({shifted ? Finding::Kind::out_of_step : Finding::Kind::different_pair,
                      pair.first->path, pair.second->path});
}

bool LeadFrame::resembles(const LeadFrame& other) const {
  return probe >= 0 && probe == other.probe &&
         compare_thumbnails({&thumbnail, 1}, {&other.thumbnail, 1}).least >= kCopyCorrelation;
}

bool LeadFrame::resembles_in_place(const LeadFrame& other) const {
  return correlate_sketches(sketch, other.sketch) >= kSketchCorrelation && resembles(other);
}

std::vector<LeadFrame> lead_frames(const std::vector<const FoundClip*>& clips,
                                   Signatures& signatures) {
  std::vector<LeadFrame> leads(clips.size());
  signatures.for_each(clips.size(), [&](std::size_t i) {
    for (const std::size_t count : {std::size_t{1}, kUsualProbes}) {
      const auto frames = signatures.of(*clips[i], probes_among(clips[i]->places, count));
      const auto lead = std::ranges::find_if(frames, &Thumbnail::has_features);
      if (lead == frames.end()) continue;
      leads[i] = {static_cast<int>(lead - frames.begin()), *lead, make_sketch(*lead)};
      return;
    }
  });
  return leads;
}

Footage compare_footage(const FoundClip& first, const FoundClip& second, Signatures& signatures) {
  const auto ours = signatures.of(first, probes_among(first.places, kProbes.size()));
  const auto theirs = signatures.of(second, probes_among(second.places, kProbes.size()));
  const Likeness likeness = compare_thumbnails(ours, theirs);
  if (likeness.frames == 0 || likeness.least < kCopyCorrelation ||
      moves_apart(likeness, kCopyMotion)) {
    return Footage::different;
  }
  bool identical = true, degraded = false;
  for (std::size_t i = 0; i < std::min(ours.size(), theirs.size()); ++i) {
    if (!ours[i].has_features() || !theirs[i].has_features()) continue;
    identical = identical && ours[i] == theirs[i];
    degraded = degraded || differs_in_quality(ours[i], theirs[i]);
  }
  if (identical) return Footage::identical;
  constexpr double least_motion = 0.02, close_step = 0.5;
  const bool in_step = likeness.motion > least_motion && likeness.step >= close_step;
  const bool is_photo = first.kind == FoundClip::Kind::photo;
  return degraded || in_step || is_photo ? Footage::copy : Footage::alike;
}

}  // namespace oasis::data
