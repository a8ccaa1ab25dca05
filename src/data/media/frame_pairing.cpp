#include "data/media/frame_pairing.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <numeric>

namespace oasis::data {
namespace {

FrameNumbers numbers_beside(const FoundClip& clip, std::int64_t frames, const FoundClip& other,
                            std::int64_t other_frames) {
  if (std::ssize(clip.numbers) == frames) return clip.numbers;
  const bool fills_gaps = clip.kind == FoundClip::Kind::video && frames != other_frames &&
                          has_gaps(other.numbers) &&
                          other.numbers.back() - other.numbers.front() + 1 == frames;
  return fills_gaps ? count_from(other.numbers.front(), frames) : FrameNumbers();
}

bool takes_place(const FoundClip& clip, std::int64_t place) {
  return clip.places.empty() || std::ranges::binary_search(clip.places, place);
}

}  // namespace

FrameNumbers count_from(std::int64_t first, std::int64_t count) {
  FrameNumbers numbers(static_cast<std::size_t>(count));
  std::iota(numbers.begin(), numbers.end(), first);
  return numbers;
}

bool has_gaps(const FrameNumbers& numbers) {
  return !numbers.empty() && numbers.back() - numbers.front() + 1 != std::ssize(numbers);
}

std::int64_t shift_between(const FrameNumbers& first, const FrameNumbers& second) {
  const std::int64_t shift = second.front() - first.front();
  if (shift == 0 || second.back() - first.back() != shift) return 0;
  const bool from_0_and_1 = std::abs(shift) == 1 && std::min(first.front(), second.front()) == 0;
  const bool strangers =
      2 * pair_numbers(first, second, 0).hq.size() < std::min(first.size(), second.size());
  return from_0_and_1 || strangers ? shift : 0;
}

PairedFrames pair_numbers(const FrameNumbers& hq, const FrameNumbers& lq, std::int64_t shift) {
  PairedFrames paired;
  for (std::size_t i = 0; i < hq.size(); ++i) {
    const auto partner = std::ranges::lower_bound(lq, hq[i] + shift);
    if (partner == lq.end() || *partner != hq[i] + shift) continue;
    paired.hq.push_back(static_cast<std::int64_t>(i));
    paired.lq.push_back(partner - lq.begin());
  }
  return paired;
}

PairedFrames pair_frames(const FoundClip& hq, std::int64_t hq_frames, const FoundClip& lq,
                         std::int64_t lq_frames) {
  const FrameNumbers high = numbers_beside(hq, hq_frames, lq, lq_frames);
  const FrameNumbers low = numbers_beside(lq, lq_frames, hq, hq_frames);
  PairedFrames all;
  if (!high.empty() && !low.empty()) all = pair_numbers(high, low, shift_between(high, low));
  if (2 * std::ssize(all.hq) < std::min(hq_frames, lq_frames)) {
    all.hq = all.lq = count_from(0, hq_frames == lq_frames ? hq_frames : 0);
  }
  PairedFrames taken;
  for (std::size_t i = 0; i < all.hq.size(); ++i) {
    if (!takes_place(hq, all.hq[i]) || !takes_place(lq, all.lq[i])) continue;
    taken.hq.push_back(all.hq[i]);
    taken.lq.push_back(all.lq[i]);
  }
  return taken;
}

FrameNumbers cuts_among(const FrameNumbers& places, const FrameNumbers& cuts) {
  FrameNumbers among;
  for (std::size_t i = 1; i < places.size(); ++i) {
    if (places[i] != places[i - 1] + 1 || std::ranges::binary_search(cuts, places[i])) {
      among.push_back(static_cast<std::int64_t>(i));
    }
  }
  return among;
}

FrameNumbers unite(const FrameNumbers& first, const FrameNumbers& second) {
  FrameNumbers both;
  std::ranges::set_union(first, second, std::back_inserter(both));
  return both;
}

}  // namespace oasis::data
