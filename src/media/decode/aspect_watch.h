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
  /// Whether the codec's sequence headers are supported: MPEG-1, -2 and -4, H.264, HEVC and DV.
  static bool can_watch(AVCodecID codec);

  /// `stream` must outlive this object.
  explicit AspectWatch(const AVStream& stream) : stream_(stream) {}

  /// Takes the stream's packets in file order. If the file has an index, key frames suffice.
  void add(const AVPacket& packet);

  /// Returns the sections found so far, or none if the aspect ratio never changes.
  std::vector<AspectSection> sections() const;

 private:
  void start_section(const std::string& header, const AVPacket& packet, double time);

  const AVStream& stream_;
  /// The first key frame, which is decoded only once a different header appears.
  PacketHandle first_;
  std::optional<std::string> header_;  ///< the latest sequence header
  /// The aspect ratio of each header; nullopt if its key frame could not be decoded.
  std::map<std::string, std::optional<AVRational>> aspects_;
  std::vector<AspectSection> sections_;
  double next_ = 0;  ///< the end time of the latest packet, in seconds
};

}  // namespace oasis::media
