#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "media/av_handles.h"

namespace oasis::media {

/// A stretch of a video with one display aspect ratio, in seconds on the reader's clock.
struct AspectSection {
  double start = 0;
  double end = 0;
  AVRational aspect{1, 1};
};

/// Finds where the display aspect ratio of a video stream changes. A key frame is decoded only if
/// its sequence header is new, so a stream that repeats one header costs no decoding.
class AspectWatch {
 public:
  /// Whether the codec has such headers: MPEG-1, -2 and -4, H.264, HEVC and DV.
  static bool can_watch(AVCodecID codec);

  /// `stream` must outlive this.
  explicit AspectWatch(const AVStream& stream) : stream_(stream) {}

  /// Takes the stream's packets in the order of the file; key frames suffice if it has an index.
  void add(const AVPacket& packet);

  /// Empty unless the ratio changes.
  std::vector<AspectSection> sections() const;

 private:
  void start_section(const std::string& header, const AVPacket& packet, double time);

  const AVStream& stream_;
  PacketHandle first_;  ///< the first key frame, until another header makes it worth decoding
  std::optional<std::string> header_;                         ///< the latest
  std::map<std::string, std::optional<AVRational>> aspects_;  ///< by header; none: undecodable
  std::vector<AspectSection> sections_;
  double next_ = 0;  ///< where the latest packet ends
};

}  // namespace oasis::media
