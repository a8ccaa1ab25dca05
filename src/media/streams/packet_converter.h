#pragma once

#include <deque>
#include <memory>

#include "media/av_handles.h"

namespace oasis::media {

/// Transcodes an audio or subtitle stream whose codec the output container does not support.
class PacketConverter {
 public:
  virtual ~PacketConverter() = default;

  /// Sets the output codec parameters and time base on `target`.
  virtual void describe(AVStream& target) const = 0;

  /// Takes a packet in the source's time base, or null to flush, and appends finished packets to
  /// `out` in the time base set by `describe`. Undecodable packets are dropped.
  virtual void convert(AVPacket* packet, std::deque<PacketHandle>& out) = 0;
};

/// Transcodes audio to AAC, to Opus for WebM, or to FLAC for lossless audio in Matroska. Uses the
/// channels and sample rate of `wanted` if the codec supports them. Null if this FFmpeg build lacks
/// the decoder or the encoder.
std::unique_ptr<PacketConverter> make_sound_converter(const AVStream& source,
                                                      const AVCodecParameters& wanted,
                                                      const AVOutputFormat& container);

/// Converts text subtitles to the container's format. Null for bitmap subtitles, and if this FFmpeg
/// build lacks a codec.
std::unique_ptr<PacketConverter> make_subtitle_converter(const AVStream& source,
                                                         const AVOutputFormat& container);

}  // namespace oasis::media
