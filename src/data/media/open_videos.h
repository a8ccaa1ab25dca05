#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>

#include "data/clip_index.h"
#include "media/decode/random_access.h"

namespace oasis::data {

/// How clips are read: each by one thread, and quietly, for the index says what there is to say.
media::ReaderOptions clip_reading(bool allow_hdr = true, bool deinterlace = false);

/// Readers of videos that take long to open, or cannot be sought near a frame, kept where they have
/// ended: decoding goes on from there. For several threads.
class OpenVideos {
 public:
  using Reader = std::unique_ptr<media::RandomAccessReader>;

  /// A reader that gives frame `first` of a clip next, or nothing if the clip ends before. Throws
  /// `oasis::Error` (unreadable_input) if the file cannot be opened.
  Reader open_at(const Clip& clip, std::int64_t first);
  /// Keeps it if going on from it may be quicker than opening the clip.
  void give_back(const Clip& clip, Reader reader);

 private:
  Reader take_nearest(const Clip& clip, std::int64_t first);

  struct Left {
    std::filesystem::path path;
    Reader reader;
  };
  std::mutex mutex_;
  std::list<Left> left_;  ///< the latest first
};

}  // namespace oasis::data
