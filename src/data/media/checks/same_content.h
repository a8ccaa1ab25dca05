#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "data/clip_index.h"
#include "data/media/checks/signatures.h"
#include "data/media/clip_search.h"

/// Compares the content of clips by their signatures (thumbnails of a few frames).
namespace oasis::data {

/// The indices of the items that a check reads: all, or an even sample of more than 512.
std::vector<std::size_t> checked_items(std::size_t count, ContentCheck check);

inline bool is_sampled(std::size_t count, ContentCheck check) {
  return check == ContentCheck::sample && checked_items(count, check).size() < count;
}

enum class PairVerdict : std::uint8_t {
  undecided,  ///< not read, unreadable, or without features
  same,
  out_of_step,  ///< the same content, but the frames fit better if paired otherwise
  different,    ///< only in motion, or in frames so faint that noise may be the cause
  clearly_different,
};

using ClipRefs = std::pair<const FoundClip*, const FoundClip*>;

/// For each HQ clip and LQ clip. They may differ in size, colour, sharpness and by some pixels.
std::vector<PairVerdict> judge_pairs(const std::vector<ClipRefs>& pairs, ContentCheck check,
                                     Signatures& signatures);

/// Adds the finding for a verdict, if it has one.
void note_verdict(PairVerdict verdict, ClipRefs pair, std::vector<Finding>& findings);

/// The first frame of a clip's signature that has features.
struct LeadFrame {
  int probe = -1;  ///< which of them; -1: none has
  Thumbnail thumbnail = {};
  Sketch sketch = {};

  /// Whether `compare_footage` is worth its decoding.
  bool resembles(const LeadFrame& other) const;
  /// The same, far faster among thousands of clips; misses shifts of over 3% of the frame.
  bool resembles_in_place(const LeadFrame& other) const;
};

std::vector<LeadFrame> lead_frames(const std::vector<const FoundClip*>& clips,
                                   Signatures& signatures);

enum class Footage : std::uint8_t {
  different,  ///< or without features
  alike,      ///< one view without motion, of equal quality: perhaps two shots of a fixed camera
  copy,       ///< the same frames in another size or quality
  identical,
};

/// Stricter than `judge_pairs`, since no name suggests the answer. Reads far into clips
/// that begin alike, as episodes do.
Footage compare_footage(const FoundClip& first, const FoundClip& second, Signatures& signatures);

}  // namespace oasis::data
