#pragma once

extern "C" {
#include <libavcodec/avcodec.h>
#include <libavformat/avformat.h>
#include <libavutil/frame.h>
#include <libavutil/stereo3d.h>
}

#include <algorithm>
#include <cstdint>

/// Compatibility wrappers for API differences between FFmpeg 5.1 and 8.
namespace oasis::media {

/// Returns the frame's duration in the time base of its stream, or 0 if it is unknown.
inline std::int64_t duration_of(const AVFrame& frame) {
#if LIBAVUTIL_VERSION_MAJOR >= 58
  return frame.duration;
#else
  return frame.pkt_duration;
#endif
}

inline void set_duration(AVFrame& frame, std::int64_t duration) {
#if LIBAVUTIL_VERSION_MAJOR >= 58
  frame.duration = duration;
#else
  frame.pkt_duration = duration;
#endif
}

inline bool is_interlaced(const AVFrame& frame) {
#if LIBAVUTIL_VERSION_INT >= AV_VERSION_INT(58, 7, 100)
  return (frame.flags & AV_FRAME_FLAG_INTERLACED) != 0;
#else
  return frame.interlaced_frame != 0;
#endif
}

inline bool is_key(const AVFrame& frame) {
#if LIBAVUTIL_VERSION_INT >= AV_VERSION_INT(58, 7, 100)
  return (frame.flags & AV_FRAME_FLAG_KEY) != 0;
#else
  return frame.key_frame != 0;
#endif
}

/// Enables `position_of` for a decoder's frames. Call it before opening the decoder, and call
/// `note_position` on each packet before sending it.
inline void keep_positions([[maybe_unused]] AVCodecContext& decoder) {
#if LIBAVCODEC_VERSION_MAJOR >= 60
  decoder.flags |= AV_CODEC_FLAG_COPY_OPAQUE;
#endif
}

inline void note_position([[maybe_unused]] AVPacket& packet) {
#if LIBAVCODEC_VERSION_MAJOR >= 60
  packet.opaque = reinterpret_cast<void*>(static_cast<std::intptr_t>(packet.pos));
#endif
}

/// Returns the byte offset in the file of a decoded frame's packet; negative if it is unknown.
inline std::int64_t position_of(const AVFrame& frame) {
#if LIBAVCODEC_VERSION_MAJOR >= 60
  return reinterpret_cast<std::intptr_t>(frame.opaque);
#else
  return frame.pkt_pos;
#endif
}

/// Returns the stream's side data of type `kind`, or null if it has none.
inline const std::uint8_t* side_data_of(const AVStream& stream, AVPacketSideDataType kind) {
#if LIBAVCODEC_VERSION_INT >= AV_VERSION_INT(60, 31, 100)
  const AVPacketSideData* found = av_packet_side_data_get(
      stream.codecpar->coded_side_data, stream.codecpar->nb_coded_side_data, kind);
  return found != nullptr ? found->data : nullptr;
#else
  return av_stream_get_side_data(&stream, kind, nullptr);
#endif
}

/// Copies a stream's side data. Call it after `avcodec_parameters_copy`, which does so itself since
/// FFmpeg 6.1.
inline void copy_side_data([[maybe_unused]] const AVStream& source,
                           [[maybe_unused]] AVStream& target) {
#if LIBAVCODEC_VERSION_INT < AV_VERSION_INT(60, 31, 100)
  for (int i = 0; i < source.nb_side_data; ++i) {
    const AVPacketSideData& data = source.side_data[i];
    std::uint8_t* copy = av_stream_new_side_data(&target, data.type, data.size);
    if (copy != nullptr) std::copy_n(data.data, data.size, copy);
  }
#endif
}

/// Allocates side data owned by the stream, for the caller to fill in. Null if out of memory.
inline std::uint8_t* add_side_data(AVStream& stream, AVPacketSideDataType kind, std::size_t size) {
#if LIBAVCODEC_VERSION_INT >= AV_VERSION_INT(60, 31, 100)
  AVPacketSideData* data = av_packet_side_data_new(
      &stream.codecpar->coded_side_data, &stream.codecpar->nb_coded_side_data, kind, size, 0);
  return data != nullptr ? data->data : nullptr;
#else
  return av_stream_new_side_data(&stream, kind, size);
#endif
}

/// Passes container-level side data to decoders, which is automatic since FFmpeg 6.1.
inline void show_side_data_to_decoders([[maybe_unused]] AVFormatContext& input) {
#if LIBAVCODEC_VERSION_INT < AV_VERSION_INT(60, 31, 100)
  av_format_inject_global_side_data(&input);
#endif
}

/// Whether the Matroska muxer adds a codec's delay to the timestamps itself.
inline constexpr bool kMatroskaAddsCodecDelay = LIBAVFORMAT_VERSION_MAJOR >= 60;

/// Keeps the MP4 muxer of FFmpeg 7.1 from adding Apple's `eyes` box. That box specifies no stereo
/// packing, yet on reading it overrides the `st3d` box, which does.
inline void omit_eyes_box([[maybe_unused]] AVStereo3D& stereo) {
#if LIBAVUTIL_VERSION_INT >= AV_VERSION_INT(59, 39, 100)
  stereo.view = AV_STEREO3D_VIEW_UNSPEC;
#endif
}

/// Removes the stereo side data with unspecified packing that the MP4 demuxer creates from an
/// `eyes` box, since decoders would prefer it to the packing in the bitstream. Returns whether
/// `stream` had any.
inline bool remove_unspecified_packing([[maybe_unused]] AVStream& stream) {
#if LIBAVUTIL_VERSION_INT >= AV_VERSION_INT(59, 39, 100)
  const auto* stereo =
      reinterpret_cast<const AVStereo3D*>(side_data_of(stream, AV_PKT_DATA_STEREO3D));
  if (stereo == nullptr || stereo->type != AV_STEREO3D_UNSPEC) return false;
  av_packet_side_data_remove(stream.codecpar->coded_side_data, &stream.codecpar->nb_coded_side_data,
                             AV_PKT_DATA_STEREO3D);
  return true;
#else
  return false;
#endif
}

inline bool takes_format(const AVCodec& encoder, AVPixelFormat format) {
  const AVPixelFormat* formats = nullptr;
#if LIBAVCODEC_VERSION_INT >= AV_VERSION_INT(61, 13, 100)
  const void* found = nullptr;
  avcodec_get_supported_config(nullptr, &encoder, AV_CODEC_CONFIG_PIX_FORMAT, 0, &found, nullptr);
  formats = static_cast<const AVPixelFormat*>(found);
#else
  formats = encoder.pix_fmts;
#endif
  if (formats == nullptr) return true;
  while (*formats != AV_PIX_FMT_NONE && *formats != format) ++formats;
  return *formats == format;
}

}  // namespace oasis::media
