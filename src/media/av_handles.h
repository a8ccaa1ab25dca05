#pragma once

extern "C" {
#include <libavcodec/avcodec.h>
#include <libavcodec/bsf.h>
#include <libavformat/avformat.h>
#include <libavutil/frame.h>
#include <libavutil/hwcontext.h>
#include <libswscale/swscale.h>
}

#include <memory>
#include <optional>
#include <string>

#include "oasis/media/rational.h"

namespace oasis::media {

/// Frees by a function that takes the address of a pointer, as most of FFmpeg's do.
template <auto free_at>
struct FreeAt {
  void operator()(auto* object) const { free_at(&object); }
};
struct FreeOutput {
  void operator()(AVFormatContext* context) const {
    if (context->pb != nullptr) avio_closep(&context->pb);
    avformat_free_context(context);
  }
};
struct CloseParser {
  void operator()(AVCodecParserContext* parser) const { av_parser_close(parser); }
};
struct FreeScaler {
  void operator()(SwsContext* context) const { sws_freeContext(context); }
};

using InputHandle = std::unique_ptr<AVFormatContext, FreeAt<avformat_close_input>>;
using OutputHandle = std::unique_ptr<AVFormatContext, FreeOutput>;
using CodecHandle = std::unique_ptr<AVCodecContext, FreeAt<avcodec_free_context>>;
using FrameHandle = std::unique_ptr<AVFrame, FreeAt<av_frame_free>>;
using PacketHandle = std::unique_ptr<AVPacket, FreeAt<av_packet_free>>;
using ScalerHandle = std::unique_ptr<SwsContext, FreeScaler>;

FrameHandle new_frame();
/// With memory for its samples. Throws `Error` (`out_of_memory`).
FrameHandle new_picture(AVPixelFormat format, int width, int height);
PacketHandle new_packet();

/// A copy for FFmpeg to own, with the zeros behind it that its readers look at.
std::uint8_t* padded_copy(const std::uint8_t* data, int size);

/// An open decoder for a stream; null if this FFmpeg has none.
CodecHandle decoder_for(const AVStream& stream);

/// The first frame of a stream; null if there is none. `strict` gives up at the first damage in a
/// PNG or JPEG; other decoders would then refuse what they merely do not know.
FrameHandle decode_first(AVFormatContext& file, const AVStream& stream, bool strict);

/// What FFmpeg says of an error code.
std::string av_message(int error);

/// The first of FFmpeg's own messages of warning or error in this thread since the last call: the
/// cause, where others say what came of it.
std::optional<std::string> take_av_message();

/// Sends FFmpeg's own messages to `log::debug` instead of standard error. Once per process.
void route_av_log();

/// Packets in a row that cannot be read before a damaged file is given up.
inline constexpr int kMaxReadErrors = 1000;

/// Opens a media file and reads its headers; throws `Error` (`unreadable_input`).
InputHandle open_input(const std::string& path);

/// Whether the demuxer has logged that the file ends prematurely, which is the only way in which
/// that of Matroska reports it.
bool has_ended_prematurely(const AVFormatContext& input);

/// Whether a stream is the picture on the cover, and no video.
inline bool is_cover(const AVStream& stream) {
  return (stream.disposition & AV_DISPOSITION_ATTACHED_PIC) != 0;
}

/// The video stream that is upscaled: the first that is marked as default, else the first; cover
/// pictures do not count. -1: none.
int default_video_stream(const AVFormatContext& input);

inline Rational from_av(AVRational value) { return {value.num, value.den == 0 ? 1 : value.den}; }
inline AVRational to_av(const Rational& value) {
  return {static_cast<int>(value.num), static_cast<int>(value.den)};
}

}  // namespace oasis::media
