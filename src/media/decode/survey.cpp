#include "media/decode/survey.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <mutex>
#include <new>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/interrupt.h"
#include "media/av_versions.h"
#include "media/decode/packet_reader.h"

namespace oasis::media {
namespace {

/// An audio configuration that lasts for fewer packets than this is treated as corruption.
constexpr int kLastingPackets = 4;

bool may_change_size(AVCodecID codec) {
  static const std::set<AVCodecID> codecs = {
      AV_CODEC_ID_MPEG1VIDEO, AV_CODEC_ID_MPEG2VIDEO, AV_CODEC_ID_MPEG4, AV_CODEC_ID_H263,
      AV_CODEC_ID_FLV1,       AV_CODEC_ID_H264,       AV_CODEC_ID_HEVC,  AV_CODEC_ID_VC1,
      AV_CODEC_ID_VP8,        AV_CODEC_ID_VP9,        AV_CODEC_ID_AV1,   AV_CODEC_ID_MJPEG};
  return codecs.contains(codec);
}

bool may_change_channels(AVCodecID codec) {
  static const std::set<AVCodecID> codecs = {
      AV_CODEC_ID_AAC, AV_CODEC_ID_AAC_LATM, AV_CODEC_ID_AC3, AV_CODEC_ID_EAC3,
      AV_CODEC_ID_DTS, AV_CODEC_ID_MP2,      AV_CODEC_ID_MP3};
  return codecs.contains(codec);
}

/// Returns the new codec extradata that the packet carries; empty if it has none.
std::span<const std::uint8_t> new_extradata(const AVPacket& packet) {
  std::size_t size = 0;
  const std::uint8_t* data = av_packet_get_side_data(&packet, AV_PKT_DATA_NEW_EXTRADATA, &size);
  return {data, data == nullptr ? 0 : size};
}

/// Finds frame sizes and interlacing in the key frames of a video stream. For most codecs, FFmpeg's
/// parsers read both from the headers. For the others, a bounded sample of key frames is decoded.
/// In VP9, MPEG-4 Part 2, H.263 and MJPEG, a very short run of larger frames can thus be missed.
class KeyFrameWatch {
 public:
  KeyFrameWatch(const AVStream& stream, double seconds)
      : stream_(stream),
        seconds_(seconds),
        parser_(av_parser_init(stream.codecpar->codec_id)),
        parsed_(avcodec_alloc_context3(nullptr)) {
    if (!parsed_) throw std::bad_alloc();
    avcodec_parameters_to_context(parsed_.get(), stream.codecpar);
    if (parser_) parser_->flags |= PARSER_FLAG_COMPLETE_FRAMES;
  }

  void add(const AVPacket& packet, Survey& survey) {
    if ((packet.flags & AV_PKT_FLAG_KEY) == 0) return;
    const bool first = key_frames_++ == 0;
    const std::int64_t area = parse(packet);
    if (first) {
      largest_area_ = area;  // the reader decodes this frame itself
    } else if (area > largest_area_ || !new_extradata(packet).empty() ||
               (area == 0 && sample_is_due(packet))) {
      measure(packet, area, survey);
    }
    interlaced_frames_ += interlaced_ ? 1 : 0;
    survey.interlaced = static_cast<double>(interlaced_frames_) / key_frames_;
  }

 private:
  /// Returns the frame's area in pixels according to the parser, or 0 if the parser reports no
  /// size.
  std::int64_t parse(const AVPacket& packet) {
    if (!parser_) return 0;
    std::uint8_t* data = nullptr;
    int size = 0;
    av_parser_parse2(parser_.get(), parsed_.get(), &data, &size, packet.data, packet.size,
                     packet.pts, packet.dts, packet.pos);
    if (parser_->field_order != AV_FIELD_UNKNOWN) {
      interlaced_ = parser_->field_order != AV_FIELD_PROGRESSIVE;
    }
    return static_cast<std::int64_t>(parser_->width) * parser_->height;
  }

  bool sample_is_due(const AVPacket& packet) {
    constexpr double kSamples = 50;
    if (packet.dts == AV_NOPTS_VALUE) return false;
    const double time = static_cast<double>(packet.dts) * av_q2d(stream_.time_base);
    if (time < next_sample_) return false;
    next_sample_ = time + std::max(seconds_, time) / kSamples;
    return true;
  }

  void measure(const AVPacket& packet, std::int64_t parsed_area, Survey& survey) {
    if (!decoder_) decoder_ = decoder_for(stream_);
    if (!decoder_) return;
    const FrameHandle frame = new_frame();
    avcodec_send_packet(decoder_.get(), &packet);
    avcodec_send_packet(decoder_.get(), nullptr);
    const bool decoded = avcodec_receive_frame(decoder_.get(), frame.get()) == 0;
    avcodec_flush_buffers(decoder_.get());
    if (decoded) {
      interlaced_ = is_interlaced(*frame);
    } else if (parsed_area > 0 && parser_->picture_structure != AV_PICTURE_STRUCTURE_FRAME) {
      // A packet with a single field decodes to no frame, so use the decoder's parameters.
      frame->width = decoder_->width;
      frame->height = decoder_->height;
      frame->sample_aspect_ratio = decoder_->sample_aspect_ratio;
    }
    const std::int64_t area = static_cast<std::int64_t>(frame->width) * frame->height;
    // A damaged header may state any size, but its frame does not decode cleanly.
    if (area <= largest_area_ || (decoded && frame->decode_error_flags != 0)) return;
    largest_area_ = area;
    survey.width = frame->width;
    survey.height = frame->height;
    survey.sample_aspect = frame->sample_aspect_ratio;
  }

  const AVStream& stream_;
  double seconds_;  ///< length of the file; 0: unknown
  std::unique_ptr<AVCodecParserContext, CloseParser> parser_;
  CodecHandle parsed_;  ///< the codec context that the parser writes to
  CodecHandle decoder_;
  std::int64_t largest_area_ = 0;
  double next_sample_ = 0;
  /// Whether the latest key frame with a known field order is interlaced.
  bool interlaced_ = false;
  int key_frames_ = 0;
  int interlaced_frames_ = 0;
};

/// Finds the audio parameters missing from the file header, and detects AAC configuration changes.
class AudioWatch {
 public:
  void add(const AVStream& stream, const AVPacket& packet) {
    constexpr int kAttempts = 100;
    const AVCodecParameters& stated = *stream.codecpar;
    const bool incomplete = stated.format < 0 || stated.sample_rate == 0;
    if (incomplete && !frame_ && attempts_++ < kAttempts) decode(stream, packet);
    if (stated.codec_id != AV_CODEC_ID_AAC) return;
    // FLV and MP4 signal a change with a new AudioSpecificConfig. Only its first two bytes matter.
    const auto announced = new_extradata(packet);
    if (announced.size() >= 2 && stated.extradata_size >= 2) {
      changes_ |= !std::equal(stated.extradata, stated.extradata + 2, announced.begin());
    }
    // Extract profile, sample rate and channels from the ADTS header, masking out the private bit.
    if (packet.size < 4 || packet.data[0] != 0xff || (packet.data[1] & 0xf6) != 0xf0) return;
    const int configuration = (packet.data[2] & 0xfd) << 2 | packet.data[3] >> 6;
    run_ = configuration == current_ ? run_ + 1 : 1;
    current_ = configuration;
    if (run_ != kLastingPackets) return;
    if (!first_) first_ = configuration;
    changes_ |= configuration != *first_;
  }

  bool changes() const { return changes_; }

  void complete(AVCodecParameters& parameters) const {
    if (!frame_) return;
    parameters.format = frame_->format;
    parameters.sample_rate = frame_->sample_rate;
    parameters.frame_size = frame_->nb_samples;
    av_channel_layout_copy(&parameters.ch_layout, &frame_->ch_layout);
  }

 private:
  void decode(const AVStream& stream, const AVPacket& packet) {
    if (!decoder_) decoder_ = decoder_for(stream);
    if (!decoder_) return;
    FrameHandle frame = new_frame();
    avcodec_send_packet(decoder_.get(), &packet);
    if (avcodec_receive_frame(decoder_.get(), frame.get()) == 0) frame_ = std::move(frame);
  }

  CodecHandle decoder_;
  FrameHandle frame_;  ///< the first decoded frame
  int attempts_ = 0;
  std::optional<int> first_;  ///< the first ADTS configuration that lasted `kLastingPackets`
  int current_ = -1;
  int run_ = 0;  ///< the number of consecutive packets with configuration `current_`
  bool changes_ = false;
};

OutputHandle describe_streams(const AVFormatContext& file) {
  OutputHandle all(avformat_alloc_context());
  if (!all) throw std::bad_alloc();
  for (const AVStream* source : std::span(file.streams, file.nb_streams)) {
    AVStream* copy = avformat_new_stream(all.get(), nullptr);
    if (copy == nullptr) throw std::bad_alloc();
    avcodec_parameters_copy(copy->codecpar, source->codecpar);
    av_dict_copy(&copy->metadata, source->metadata, 0);
    copy->id = source->id;
    copy->time_base = source->time_base;
    copy->disposition = source->disposition;
  }
  return all;
}

/// Without `whole`, finds only the entry points.
Survey read_survey(const std::string& path, const std::optional<FrameRange>& range, bool whole) {
  PacketReader reader(path);
  AVFormatContext& file = reader.file();
  const bool all_streams = streams_may_change(file);
  int video = default_video_stream(file);
  const double seconds = static_cast<double>(std::max<std::int64_t>(file.duration, 0)) / 1e6;
  Survey survey;
  std::optional<KeyFrameWatch> key_frames;
  std::optional<AspectWatch> aspects;
  std::map<int, AudioWatch> audio;
  const auto take = [&](const AVPacket& packet) {
    if (!whole) return;
    throw_if_interrupted();
    const AVStream& stream = *file.streams[packet.stream_index];
    if (video < 0) video = default_video_stream(file);
    if (stream.index == video && AspectWatch::can_watch(stream.codecpar->codec_id)) {
      if (!aspects) aspects.emplace(stream);
      aspects->add(packet);
    }
    if (stream.index == video && may_change_size(stream.codecpar->codec_id)) {
      if (!key_frames) key_frames.emplace(stream, seconds);
      key_frames->add(packet, survey);
    } else if (all_streams && stream.codecpar->codec_type == AVMEDIA_TYPE_AUDIO) {
      audio[stream.index].add(stream, packet);
    }
  };
  if (range) survey.entries = find_entry_points(reader, *range, take);
  if (!whole) return survey;
  for (int i = 0; !all_streams && i < static_cast<int>(file.nb_streams); ++i) {
    file.streams[i]->discard = i == video ? AVDISCARD_NONKEY : AVDISCARD_ALL;
  }
  reader.for_each_packet(take);
  if (aspects) survey.aspects = aspects->sections();
  if (all_streams) survey.streams = describe_streams(file);
  for (const auto& [index, watch] : audio) {
    watch.complete(*survey.streams->streams[index]->codecpar);
    if (watch.changes()) survey.changing_audio.insert(index);
  }
  return survey;
}

std::shared_ptr<const Survey> cached_survey(const std::string& path, const AVFormatContext& file,
                                            FrameRange range, bool whole) {
  if (!can_survey(path, file)) return std::make_shared<const Survey>();
  if (!has_entry_points(file)) range = {};
  using Key = std::tuple<std::filesystem::path, std::uintmax_t, std::filesystem::file_time_type>;
  constexpr std::size_t kCached = 16;
  static std::mutex mutex;
  static std::deque<std::tuple<Key, FrameRange, bool, std::shared_ptr<const Survey>>> cache;
  std::error_code error;
  const Key key(std::filesystem::absolute(path, error), std::filesystem::file_size(path, error),
                std::filesystem::last_write_time(path, error));
  {
    const std::lock_guard lock(mutex);
    for (const auto& [known, reached, is_whole, cached] : cache) {
      if (known == key && (is_whole || !whole) && reached.first_frame >= range.first_frame &&
          reached.first_second >= range.first_second) {
        return cached;
      }
    }
  }
  const bool is_late = range.first_frame > 0 || range.first_second > 0;
  if (!whole && !is_late) return std::make_shared<const Survey>();
  auto survey = std::make_shared<const Survey>(
      read_survey(path, is_late ? std::optional(range) : std::nullopt, whole));
  const std::lock_guard lock(mutex);
  if (cache.size() == kCached) cache.pop_back();
  cache.emplace_front(key, range, whole, survey);
  return survey;
}

}  // namespace

bool streams_may_change(const AVFormatContext& file) {
  const std::string_view format = file.iformat->name;
  // These two demuxers clear AVFMTCTX_NOHEADER once they have seen the streams that they expect.
  if (format == "mpegts" || format == "flv") return true;
  if ((file.ctx_flags & AVFMTCTX_NOHEADER) != 0) return true;
  const std::span streams(file.streams, file.nb_streams);
  return std::ranges::any_of(streams, [](const AVStream* stream) {
    return stream->codecpar->codec_id == AV_CODEC_ID_AAC && stream->codecpar->extradata_size == 0;
  });
}

bool can_survey(const std::string& path, const AVFormatContext& file) {
  const std::string_view format = file.iformat->name;  // playlists may be live
  std::error_code error;
  return path != "-" && std::filesystem::is_regular_file(path, error) && format != "hls" &&
         format != "dash" && format != "sdp";
}

std::shared_ptr<const Survey> survey_file(const std::string& path, const AVFormatContext& file,
                                          const FrameRange& range) {
  const int video = default_video_stream(file);
  const AVCodecID codec = video >= 0 ? file.streams[video]->codecpar->codec_id : AV_CODEC_ID_NONE;
  const bool video_may_change = may_change_size(codec) || AspectWatch::can_watch(codec);
  return cached_survey(path, file, range, video_may_change || streams_may_change(file));
}

std::shared_ptr<const Survey> survey_start(const std::string& path, const AVFormatContext& file,
                                           const FrameRange& range) {
  return cached_survey(path, file, range, /*whole=*/false);
}

void widen_to_all_audio(const std::string& path, int stream, AVCodecParameters& parameters) {
  if (!may_change_channels(parameters.codec_id)) return;
  PacketReader reader(path);
  CodecHandle decoder;
  const FrameHandle frame = new_frame();
  std::pair<int, int> current;
  int run = 0;
  reader.for_each_packet([&](const AVPacket& packet) {
    throw_if_interrupted();
    if (packet.stream_index != stream) return;
    if (!decoder) decoder = decoder_for(*reader.file().streams[stream]);
    if (!decoder) return;
    avcodec_send_packet(decoder.get(), &packet);
    while (avcodec_receive_frame(decoder.get(), frame.get()) == 0) {
      const std::pair kind(frame->ch_layout.nb_channels, frame->sample_rate);
      run = kind == current ? run + 1 : 1;
      current = kind;
      if (run != kLastingPackets) continue;
      parameters.sample_rate = std::max(parameters.sample_rate, frame->sample_rate);
      if (frame->ch_layout.nb_channels > parameters.ch_layout.nb_channels) {
        av_channel_layout_copy(&parameters.ch_layout, &frame->ch_layout);
      }
    }
  });
}

}  // namespace oasis::media
