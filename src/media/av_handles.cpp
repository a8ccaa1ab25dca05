#include "av_handles.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <new>
#include <string_view>
#include <utility>

#include "av_versions.h"
#include "core/files/home_path.h"
#include "core/files/stand_in.h"
#include "media/archive.h"
#include "media/image/undeveloped.h"
#include "media/stream_address.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

thread_local std::optional<std::string> first_message;

char premature_end;  ///< its address in `AVFormatContext::opaque` marks a truncated input

void on_av_message(void* object, int level, const char* format, va_list arguments) {
  if (level > AV_LOG_WARNING) return;
  if (object != nullptr && *static_cast<const AVClass**>(object) == avformat_get_class() &&
      std::string_view(format).starts_with("File ended prematurely")) {
    static_cast<AVFormatContext*>(object)->opaque = &premature_end;
  }
  char line[8192];  // holds any URL whole, so that its password is recognised
  int print_prefix = 1;
  av_log_format_line2(object, level, format, arguments, line, sizeof line, &print_prefix);
  std::string text(line);
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) text.pop_back();
  if (text.empty()) return;
  log::debug("FFmpeg: {}", text);
  if (!first_message) first_message = std::move(text);
}

/// A pipe or URL cannot be examined beforehand, but its first bytes are still in FFmpeg's buffer
/// after it has been opened.
void refuse_streamed_archive(const std::string& path, const AVIOContext* bytes) {
  if (bytes == nullptr || bytes->pos != bytes->buf_end - bytes->buffer) return;
  const std::size_t count = std::min(static_cast<std::size_t>(bytes->pos), kArchiveHeaderBytes);
  const std::string reason =
      explain_archive(path, {reinterpret_cast<const char*>(bytes->buffer), count});
  if (!reason.empty()) throw Error(ExitCode::unreadable_input, reason);
}

}  // namespace

FrameHandle new_frame() {
  FrameHandle frame(av_frame_alloc());
  if (!frame) throw std::bad_alloc();
  return frame;
}

FrameHandle new_picture(AVPixelFormat format, int width, int height) {
  FrameHandle picture = new_frame();
  picture->format = format;
  picture->width = width;
  picture->height = height;
  if (av_frame_get_buffer(picture.get(), 0) < 0) {
    throw Error(ExitCode::out_of_memory,
                fmt::format("not enough memory for a frame of {}x{}", width, height));
  }
  return picture;
}

PacketHandle new_packet() {
  PacketHandle packet(av_packet_alloc());
  if (!packet) throw std::bad_alloc();
  return packet;
}

std::uint8_t* padded_copy(const std::uint8_t* data, int size) {
  const auto bytes = static_cast<std::size_t>(size);
  auto* copy = static_cast<std::uint8_t*>(av_mallocz(bytes + AV_INPUT_BUFFER_PADDING_SIZE));
  if (copy == nullptr) throw std::bad_alloc();
  std::copy_n(data, bytes, copy);
  return copy;
}

CodecHandle decoder_for(const AVStream& stream) {
  const AVCodec* codec = avcodec_find_decoder(stream.codecpar->codec_id);
  if (codec == nullptr) return nullptr;
  CodecHandle decoder(avcodec_alloc_context3(codec));
  avcodec_parameters_to_context(decoder.get(), stream.codecpar);
  decoder->pkt_timebase = stream.time_base;
  return avcodec_open2(decoder.get(), codec, nullptr) < 0 ? nullptr : std::move(decoder);
}

FrameHandle decode_first(AVFormatContext& file, const AVStream& stream, bool strict) {
  const CodecHandle decoder = decoder_for(stream);
  if (!decoder) return nullptr;
  const bool known = decoder->codec_id == AV_CODEC_ID_PNG || decoder->codec_id == AV_CODEC_ID_MJPEG;
  if (strict && known) decoder->err_recognition = AV_EF_CRCCHECK | AV_EF_EXPLODE;
  const PacketHandle packet = new_packet();
  FrameHandle picture = new_frame();
  for (bool more = true; more;) {
    more = av_read_frame(&file, packet.get()) >= 0;
    if (more && packet->stream_index != stream.index) {
      av_packet_unref(packet.get());
      continue;
    }
    const int sent = avcodec_send_packet(decoder.get(), more ? packet.get() : nullptr);
    av_packet_unref(packet.get());
    if (sent < 0 && strict) return nullptr;
    if (avcodec_receive_frame(decoder.get(), picture.get()) == 0) return picture;
  }
  return nullptr;
}

std::string av_message(int error) {
  char text[AV_ERROR_MAX_STRING_SIZE] = {};
  av_strerror(error, text, sizeof text);
  return text;
}

std::optional<std::string> take_av_message() { return std::exchange(first_message, std::nullopt); }

void route_av_log() {
  static std::once_flag once;
  std::call_once(once, [] { av_log_set_callback(on_av_message); });
}

InputHandle open_input(const std::string& path) {
  route_av_log();
  AVFormatContext* context = nullptr;
  AVDictionary* options = nullptr;
  const std::string address = stream_address(path);
  refuse_undeveloped(path);
  if (const std::string other = stand_in(address); !other.empty()) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} {}", path, other));
  }
  // Else an image's name with a percent sign or an asterisk stands for many files.
  if (std::filesystem::exists(address)) av_dict_set(&options, "pattern_type", "none", 0);
  int error = avformat_open_input(&context, address.c_str(), nullptr, &options);
  av_dict_free(&options);
  const bool is_unknown = error == AVERROR(EINVAL) || error == AVERROR_INVALIDDATA;
  if (is_unknown && av_match_ext(path.c_str(), "yuv,cif,qcif,rgb,i420,nv12") != 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} is raw video, which states no size or pixel format; convert it to "
                            "Y4M with its true values: ffmpeg -f rawvideo -video_size WIDTHxHEIGHT "
                            "-pixel_format yuv420p -framerate 25 -i {} -strict -1 converted.y4m",
                            path, as_typed(path)));
  }
  if (error < 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("cannot read {}: {}; is it complete?", path, av_message(error)));
  }
  InputHandle input(context);
  refuse_streamed_archive(path, context->pb);
  show_side_data_to_decoders(*context);
  error = avformat_find_stream_info(context, nullptr);
  if (error < 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("cannot find streams in {}: {}", path, av_message(error)));
  }
  return input;
}

bool has_ended_prematurely(const AVFormatContext& input) { return input.opaque == &premature_end; }

int default_video_stream(const AVFormatContext& input) {
  int first = -1;
  for (unsigned i = 0; i < input.nb_streams; ++i) {
    const AVStream& stream = *input.streams[i];
    if (stream.codecpar->codec_type != AVMEDIA_TYPE_VIDEO) continue;
    if (is_cover(stream)) continue;
    if (stream.disposition & AV_DISPOSITION_DEFAULT) return static_cast<int>(i);
    if (first < 0) first = static_cast<int>(i);
  }
  return first;
}

}  // namespace oasis::media
