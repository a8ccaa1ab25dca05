#include "media/streams/stream_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <span>
#include <utility>

#include "core/interrupt.h"
#include "media/decode/packet_reader.h"
#include "media/encode/codec_choice.h"
#include "media/streams/stream_copier.h"

namespace oasis::media {
namespace {

constexpr double kNever = std::numeric_limits<double>::infinity();

/// Statistics from demuxing and decoding an audio stream. Times are in seconds from the first video
/// frame.
struct AudioTrack {
  double start = kNever;
  double last_packet = -kNever;  ///< the start time of the last packet
  double end = -kNever;
  double longest_frame = 0;
  double decoded = 0;  ///< seconds
  std::int64_t packets = 0;
  std::int64_t errors = 0;
  CodecHandle decoder;  ///< null if this FFmpeg has no decoder for the codec

  void decode(const AVPacket* packet, AVFrame& frame) {
    if (!decoder) return;
    int error = avcodec_send_packet(decoder.get(), packet);
    while (error >= 0 && (error = avcodec_receive_frame(decoder.get(), &frame)) == 0) {
      const double seconds = static_cast<double>(frame.nb_samples) / std::max(1, frame.sample_rate);
      decoded += seconds;
      longest_frame = std::max(longest_frame, seconds);
    }
    errors += error != AVERROR(EAGAIN) && error != AVERROR_EOF ? 1 : 0;
  }
};

struct FileContents {
  std::map<int, AudioTrack> audio;  ///< the audio streams that have packets, by stream index
  double end = 0;  ///< the latest packet end of any stream, in seconds on the file's clock
};

/// Reads the packets with times in [`from`, `to`) seconds. `zero` is the time of the first video
/// frame.
FileContents read_contents(PacketReader& reader, double zero, double from, double to) {
  FileContents contents;
  const FrameHandle frame = new_frame();
  reader.for_each_packet([&](const AVPacket& packet) {
    throw_if_interrupted();
    const AVStream& stream = *reader.file().streams[packet.stream_index];
    const std::int64_t pts = packet.pts != AV_NOPTS_VALUE ? packet.pts : packet.dts;
    if (pts == AV_NOPTS_VALUE) return;
    const double time = static_cast<double>(pts) * av_q2d(stream.time_base);
    const double end = static_cast<double>(pts + packet.duration) * av_q2d(stream.time_base);
    if (time < from || time >= to) return;
    contents.end = std::max(contents.end, end);
    if (stream.codecpar->codec_type != AVMEDIA_TYPE_AUDIO) return;
    AudioTrack& track = contents.audio[stream.index];
    if (track.packets++ == 0) track.decoder = decoder_for(stream);
    // Samples before time 0 are pre-roll, and are not played.
    track.start = std::min(track.start, std::max(time, 0.0) - zero);
    track.last_packet = std::max(track.last_packet, time - zero);
    track.end = std::max(track.end, end - zero);
    track.decode(&packet, *frame);
  });
  for (auto& entry : contents.audio) entry.second.decode(nullptr, *frame);
  return contents;
}

std::string compare_audio(const AudioTrack& made, const AudioTrack& source) {
  constexpr double kAudible = 0.045;  // seconds of offset that viewers begin to notice
  constexpr double kResampled = 0.1;  // seconds of timestamp error that the resampler tolerates
  const bool copied = made.packets == source.packets;
  const double tolerance = kAudible + (copied ? 0 : kResampled + made.longest_frame);
  // Containers may trim the last packet, and re-encoded audio is padded to start at time 0.
  const double late_start = made.start - source.start, late_end = made.end - source.end;
  const bool ends_right = std::abs(late_end) <= tolerance ||
                          std::abs(made.last_packet - source.last_packet) <= kAudible;
  if (!ends_right && (copied || std::abs(late_start - late_end) <= tolerance)) {
    return fmt::format("is out of sync: it is {:.2f} s {} the video", std::abs(late_end),
                       late_end > 0 ? "behind" : "ahead of");
  }
  if (!ends_right) {
    return fmt::format("ends at {:.2f} s, and the source's at {:.2f} s", made.end, source.end);
  }
  if (late_start > tolerance) {
    return fmt::format("starts at {:.2f} s, and the source's at {:.2f} s", made.start,
                       source.start);
  }
  // Audio before the start of an edit list is decoded or not, depending on the container.
  const double heard = std::min(source.decoded, source.end - source.start);
  if (made.decoded < heard - kAudible - kResampled - 2 * source.longest_frame) {
    return fmt::format("decodes to only {:.2f} s of {:.2f} s", made.decoded, heard);
  }
  // Corrupt source packets are copied, and each may also break a neighbouring packet.
  if (made.errors > 2 * source.errors) {
    return fmt::format("has {} packets that cannot be decoded", made.errors);
  }
  return {};
}

std::string compare_counts(const AVFormatContext& made, const AVFormatContext& expected) {
  const auto count = [](const AVFormatContext& file, AVMediaType kind) {
    return std::ranges::count_if(std::span(file.streams, file.nb_streams), [&](const AVStream* s) {
      // In Matroska, cover art is written as an attachment with an image codec.
      const AVMediaType content = avcodec_get_type(s->codecpar->codec_id);
      const bool cover =
          is_cover(*s) || (kind == AVMEDIA_TYPE_ATTACHMENT && content == AVMEDIA_TYPE_VIDEO);
      return s->codecpar->codec_type == kind && !cover;
    });
  };
  for (const AVMediaType kind :
       {AVMEDIA_TYPE_VIDEO, AVMEDIA_TYPE_AUDIO, AVMEDIA_TYPE_SUBTITLE, AVMEDIA_TYPE_ATTACHMENT}) {
    const auto is = count(made, kind), should = count(expected, kind);
    if (is != should) {
      return fmt::format("it has {} of {} {} streams", is, should, av_get_media_type_string(kind));
    }
  }
  return {};
}

/// Checks the output's stated duration. `video_end` is the expected end of the video according to
/// the source, and `end` is the end of the output's packets, both in seconds.
std::string compare_duration(const AVFormatContext& made, double video_end, double end) {
  constexpr double kTolerance = 0.25;
  if (made.duration <= 0) return {};  // the container states no duration
  const double stated = static_cast<double>(made.duration) / AV_TIME_BASE;
  // A stated duration may or may not count the time before the first packet.
  const double start = static_cast<double>(std::max<std::int64_t>(made.start_time, 0)) / 1e6;
  const double longest = std::max(video_end, end);
  if (stated + start >= video_end - kTolerance && stated <= longest + kTolerance) return {};
  return fmt::format("its duration is {:.2f} s instead of {:.2f} s", stated, longest);
}

}  // namespace

std::string compare_streams(const std::filesystem::path& source,
                            const std::filesystem::path& result, const VideoInfo& video,
                            const VideoTimes& times) {
  PacketReader made(result.string());
  const OutputHandle expected(avformat_alloc_context());
  expected->oformat = container_for(result.string());
  std::string told_when_it_was_made;
  StreamCopier copier(source.string(), video.stream_index, std::nullopt, {1, 1});
  copier.add_streams(*expected, told_when_it_was_made)->codecpar->codec_type = AVMEDIA_TYPE_VIDEO;
  // A range may leave a stream without packets, and containers may then omit it.
  std::string fault = times.range ? "" : compare_counts(made.file(), *expected);
  if (!fault.empty()) return fault;

  PacketReader original(source.string());
  const auto seconds = [&](std::int64_t pts) {
    return static_cast<double>(pts) * video.time_base.value();
  };
  FileContents should = read_contents(original, times.source_start,
                                      times.range ? seconds(times.range->begin) : -kNever,
                                      times.range ? seconds(times.range->end) : kNever);
  std::erase_if(should.audio, [&](const auto& entry) { return !copier.keeps(entry.first); });
  const FileContents is = read_contents(made, times.result_start, -kNever, kNever);
  if (is.audio.size() != should.audio.size()) {
    return fmt::format("it has audio in {} of {} streams", is.audio.size(), should.audio.size());
  }
  auto source_track = should.audio.begin();
  for (const auto& [index, track] : is.audio) {
    fault = compare_audio(track, (source_track++)->second);
    if (!fault.empty()) return fmt::format("its audio (stream {}) {}", index, fault);
  }
  return compare_duration(made.file(), times.result_start + times.length, is.end);
}

}  // namespace oasis::media
