#pragma once

#include <cstdint>

#include "media/av_handles.h"

namespace oasis::media {

/// Completes the timestamps of an AAC stream in MPEG-TS or MPEG-PS.
///
/// These containers give one timestamp to a group of frames. FFmpeg derives the others from the
/// sample rate that it found at the start of the file, so they are missing if the stream starts
/// later, and wrong once the rate changes.
class AacClock {
 public:
  /// Corrects the packet's timestamps and duration. Pass the packets of `stream` in order.
  void complete(const AVStream& stream, AVPacket& packet);

 private:
  std::int64_t next_ = AV_NOPTS_VALUE;  ///< the end timestamp of the latest packet
};

}  // namespace oasis::media
