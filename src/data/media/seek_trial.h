#pragma once

#include <cstddef>
#include <vector>

#include "media/decode/random_access.h"
#include "media/native_frames.h"

namespace oasis::data {

/// Tests whether seeking to a video's key frames yields the same frames as sequential decoding.
/// Some frames flagged as key frames depend on earlier ones, and some containers seek inaccurately.
class SeekTrial {
 public:
  /// Records a hash of the next frame. Call it for every frame in order, from the first.
  void add(const media::NativeFrame& frame);
  /// Seeks to two of the reader's key frames, and compares the frames there with the recorded
  /// hashes. Returns false on a mismatch, or if there are no key frames.
  bool passes(media::RandomAccessReader& reader) const;

 private:
  std::vector<std::size_t> prints_;  ///< the hash of each frame, by frame number
};

}  // namespace oasis::data
