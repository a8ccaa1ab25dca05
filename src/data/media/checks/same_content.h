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

/// Returns the indices of the items that a check reads. `ContentCheck::sample` reads all of up to
/// 512 items, and otherwise 256 evenly spaced ones.
std::vector<std::size_t> checked_items(std::size_t count, ContentCheck check);

inline bool is_sampled(std::size_t count, ContentCheck check) {
  return check == ContentCheck::sample && checked_items(count, check).size() < count;
}

enum class PairVerdict : std::uint8_t {
  undecided,  ///< not read, unreadable, or without features
  same,
  out_of_step,  ///< the same content, but another pairing of the frames fits better
  different,    ///< only the motion differs, or the frames are so faint that noise may be the cause
  clearly_different,
};

using ClipRefs = std::pair<const FoundClip*, const FoundClip*>;

/// Judges whether each (HQ, LQ) pair shows the same content. The two clips may differ in size,
/// colour and sharpness, and be shifted by a few pixels.
std::vector<PairVerdict> judge_pairs(const std::vector<ClipRefs>& pairs, ContentCheck check,
                                     Signatures& signatures);

/// Appends a finding if the verdict says that the pair is out of step or different.
void note_verdict(PairVerdict verdict, ClipRefs pair, std::vector<Finding>& findings);

/// The first frame of a clip's signature that has features.
struct LeadFrame {
  int probe = -1;  ///< the frame's index in the signature; -1 if no frame has features
  Thumbnail thumbnail = {};
  Sketch sketch = {};

  /// Whether the frames are similar enough to justify the decoding that `compare_footage` needs.
  bool resembles(const LeadFrame& other) const;
  /// Like `resembles`, but far faster among thousands of clips. It misses frames that are shifted
  /// by more than 3% of their size.
  bool resembles_in_place(const LeadFrame& other) const;
};

std::vector<LeadFrame> lead_frames(const std::vector<const FoundClip*>& clips,
                                   Signatures& signatures);

enum class Footage : std::uint8_t {
  different,  ///< different content, or no features to compare
  alike,      ///< the same static view in equal quality: perhaps two shots of a fixed camera
  copy,       ///< the same frames in another size or quality
  identical,
};

/// Compares the content of two clips. It is stricter than `judge_pairs`, since no names suggest a
/// match. It reads far into the clips, because some begin alike, as episodes of a series do.
Footage compare_footage(const FoundClip& first, const FoundClip& second, Signatures& signatures);

}  // namespace oasis::data
