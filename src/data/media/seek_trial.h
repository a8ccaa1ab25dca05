#pragma once

#include <cstddef>
#include <vector>

#include "media/decode/random_access.h"

namespace oasis::data {

/// Tests whether seeking to a video's key frames yields the same frames as sequential decoding.
/// Some frames flagged as key frames depend on earlier ones, and some containers seek inaccurately.
class SeekTrial {
 public:
  /// Records a hash of the next frame. Call it for every frame in order, from the first.
  void add(const media::Frame& frame);
  /// Reads some frames at two of the reader's key frames; false if it has none.
  bool passes(media::RandomAccessReader& reader) const;

 private:
  std::vector<std::size_t> prints_;  ///< of the frames, by number
};

}  // namespace oasis::data
