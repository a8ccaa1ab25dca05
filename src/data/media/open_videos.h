#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>

#include "data/clip_index.h"
#include "media/decode/random_access.h"

namespace oasis::data {

/// Reader options for dataset clips: one decoder thread, a black background, and no warnings, since
/// indexing has reported them already.
media::ReaderOptions clip_reading(bool allow_hdr = true, bool deinterlace = false);

/// A thread-safe pool of open readers, for videos that are slow to open or to seek in. A reader
/// keeps its position, so a later sample can continue decoding from there.
class OpenVideos {
 public:
  using Reader = std::unique_ptr<media::RandomAccessReader>;

  /// Returns a reader positioned at frame `first`, or null if the clip ends before it. Throws
  /// `oasis::Error` (unreadable_input) if the file cannot be opened.
  Reader open_at(const Clip& clip, std::int64_t first);
  /// Returns a reader to the pool. It is kept only if reusing it may be faster than reopening.
  void give_back(const Clip& clip, Reader reader);

 private:
  Reader take_nearest(const Clip& clip, std::int64_t first);

  struct Left {
    std::filesystem::path path;
    Reader reader;
  };
  std::mutex mutex_;
  std::list<Left> left_;  ///< the idle readers, most recently returned first
};

}  // namespace oasis::data
