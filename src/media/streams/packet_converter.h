#pragma once

#include <deque>
#include <memory>

#include "media/av_handles.h"

namespace oasis::media {

/// Codes the packets of a stream anew, for a container that does not hold them as they are.
class PacketConverter {
 public:
  virtual ~PacketConverter() = default;

  /// What comes out: codec and time base.
  virtual void describe(AVStream& target) const = 0;

  /// Takes a packet with times in the time base of the source, null at the end, and appends what
  /// is finished to `out`, with times in the time base it was described with. What cannot be
  /// decoded is left out.
  virtual void convert(AVPacket* packet, std::deque<PacketHandle>& out) = 0;
};

/// To AAC, for WebM to Opus, and lossless audio for Matroska to FLAC, with the channels and sample
/// rate of `wanted` where the codec has them. Null if this FFmpeg cannot decode the source or code
/// that.
std::unique_ptr<PacketConverter> make_sound_converter(const AVStream& source,
                                                      const AVCodecParameters& wanted,
                                                      const AVOutputFormat& container);

/// From one text format to that of the container. Null for frames, and if this FFmpeg lacks a
/// codec.
std::unique_ptr<PacketConverter> make_subtitle_converter(const AVStream& source,
                                                         const AVOutputFormat& container);

}  // namespace oasis::media
