#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>

#include "media/av_handles.h"

namespace oasis::media {

enum class PacketKind : std::uint8_t {
  frame,        ///< exactly one frame, which is progressive as far as the parsed headers tell
  entry_point,  ///< such a frame, after which no displayed frame depends on an earlier packet
  irregular,    ///< Only decoding can tell what it yields, or how it affects later frames.
};

/// Classifies video packets by their headers. The container's keyframe flag is not enough: it is
/// also set where an intra refresh begins, and in some files on every packet.
class PacketClassifier {
 public:
  /// `codec` must outlive this object.
  explicit PacketClassifier(const AVCodecParameters& codec);

  /// Takes the stream's packets in file order, from the first.
  PacketKind classify(const AVPacket& packet);

 private:
  struct Picture {
    std::int64_t pts;
    int order;  ///< the picture order count of H.264 or HEVC
  };

  /// Runs FFmpeg's parser, and returns false for interlaced video.
  bool parse(const AVPacket& packet);
  /// Whether the timestamps and the bitstream agree on the display order. They do not where open
  /// GOPs were spliced, and decoders then drop frames.
  bool is_in_order(std::int64_t pts, bool is_idr);
  PacketKind classify_nal_units(const AVPacket& packet);
  PacketKind classify_by_codec(const AVPacket& packet);

  const AVCodecParameters& codec_;
  std::unique_ptr<AVCodecParserContext, CloseParser> parser_;
  CodecHandle parsed_;  ///< the codec context that the parser writes to
  std::int64_t packets_ = 0;
  std::int64_t latest_pts_ = INT64_MIN;
  std::deque<Picture> recent_;
  std::set<std::string> parameter_sets_;  ///< the latest ones that came with a keyframe
  bool parameters_changed_ = false;       ///< after the first packet
};

}  // namespace oasis::media
