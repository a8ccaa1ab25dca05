#include "media/streams/stream_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <new>

#include "media/av_versions.h"
#include "media/decode/copied_range.h"
#include "media/streams/container_fit.h"
#include "media/streams/copied_metadata.h"
#include "media/streams/copied_stream.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

/// Streams that the MP4 muxer makes itself: the titles of chapters and the time code.
bool is_made_by_muxer(const AVStream& stream, unsigned chapters) {
  const std::uint32_t tag = stream.codecpar->codec_tag;
  if (stream.codecpar->codec_type != AVMEDIA_TYPE_DATA) return false;
  return (chapters > 0 && tag == MKTAG('t', 'e', 'x', 't')) || tag == MKTAG('t', 'm', 'c', 'd');
}

/// A DVD's navigation packets mean nothing off the disc, so dropping them is no loss.
bool is_disc_navigation(const AVStream& stream) {
  return stream.codecpar->codec_id == AV_CODEC_ID_DVD_NAV;
}

bool is_audio(const AVStream& stream) { return stream.codecpar->codec_type == AVMEDIA_TYPE_AUDIO; }

bool is_attachment(const AVStream& stream) {
  return stream.codecpar->codec_type == AVMEDIA_TYPE_ATTACHMENT;
}

/// FFmpeg's default for the time by which its muxers buffer one stream ahead of another.
constexpr std::int64_t kInterleaveMicroseconds = 10'000'000;

bool is_open(const std::optional<PtsRange>& range) {
  return range && range->end == kUntilLastFrame;
}

std::string name_of(const AVStream& stream) {
  const char* kind = av_get_media_type_string(stream.codecpar->codec_type);
  if (is_cover(stream)) return "cover art";
  const AVDictionaryEntry* file = av_dict_get(stream.metadata, "filename", nullptr, 0);
  if (is_attachment(stream) && file != nullptr) return fmt::format("attachment {}", file->value);
  return fmt::format("{} stream {} ({})", kind != nullptr ? kind : "unknown", stream.index,
                     avcodec_get_name(stream.codecpar->codec_id));
}

}  // namespace

StreamCopier::StreamCopier(const std::string& source, int video_stream,
                           const std::optional<PtsRange>& range, AVRational range_base)
    : path_(source),
      input_(source),
      video_stream_(video_stream),
      range_(range),
      range_base_(range_base),
      video_reached_(range.value_or(PtsRange()).begin),
      packet_(new_packet()) {
  list_streams();
  if (video_stream_ >= static_cast<int>(routes_.size())) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} has changed while it was being read", source));
  }
}

void StreamCopier::list_streams() {
  const AVFormatContext& file = input_.file();
  survey_ = streams_may_change(file) ? survey_file(path_, file) : std::make_shared<const Survey>();
  const AVFormatContext& all = survey_->streams ? *survey_->streams : file;
  routes_.resize(all.nb_streams);
  for (unsigned i = 0; i < all.nb_streams; ++i) {
    // A header may list audio whose parameters are known only from its first packet.
    const AVCodecParameters* stated = i < file.nb_streams ? file.streams[i]->codecpar : nullptr;
    const bool described =
        stated != nullptr && stated->codec_id == all.streams[i]->codecpar->codec_id &&
        (!is_audio(*file.streams[i]) || (stated->sample_rate > 0 && stated->format >= 0));
    routes_[i].source = described ? file.streams[i] : all.streams[i];
  }
}

StreamCopier::Route* StreamCopier::route_of(const AVPacket& packet) {
  const auto index = static_cast<std::size_t>(packet.stream_index);
  const AVStream& stream = *(sought_ ? *sought_ : input_).file().streams[index];
  if (index < routes_.size() && routes_[index].source->id == stream.id) return &routes_[index];
  log::warn("{}: {} starts late and is lost; to keep it, save the input as a local file first",
            path_, name_of(stream));
  input_.leave_out(packet.stream_index);
  return nullptr;
}

bool StreamCopier::keeps(int stream) const {
  const auto index = static_cast<std::size_t>(stream);
  return index < routes_.size() && routes_[index].target != nullptr;
}

void StreamCopier::read_ahead() {
  constexpr std::size_t kMostPackets = 256;
  auto missing =
      std::ranges::count_if(routes_, [](const Route& route) { return is_audio(*route.source); });
  while (missing > 0 && ahead_.size() < kMostPackets) {
    PacketHandle packet = new_packet();
    if (input_.read(*packet) < 0) return;
    Route* route = route_of(*packet);
    if (route == nullptr) continue;
    if (is_audio(*route->source) && !route->first) {
      route->first.reset(av_packet_clone(packet.get()));
      --missing;
    }
    ahead_.push_back(std::move(packet));
  }
}

std::unique_ptr<PacketConverter> StreamCopier::converter_for(const AVOutputFormat& format,
                                                             const AVStream& stream) const {
  std::unique_ptr<PacketConverter> converter;
  if (is_audio(stream)) {
    const std::unique_ptr<AVCodecParameters, FreeAt<avcodec_parameters_free>> widest(
        avcodec_parameters_alloc());
    if (!widest || avcodec_parameters_copy(widest.get(), stream.codecpar) < 0) {
      throw std::bad_alloc();
    }
    if (can_survey(path_, input_.file())) widen_to_all_audio(path_, stream.index, *widest);
    converter = make_sound_converter(stream, *widest, format);
  } else if (stream.codecpar->codec_type == AVMEDIA_TYPE_SUBTITLE) {
    converter = make_subtitle_converter(stream, format);
  }
  const auto add = [&](AVFormatContext& output) {
    converter->describe(*avformat_new_stream(&output, nullptr));
  };
  return converter && muxer_takes(format, add) ? std::move(converter) : nullptr;
}

bool StreamCopier::holds(const AVOutputFormat& format, const AVStream& stream) const {
  if (is_attachment(stream)) {
    // It needs no codec, only a media type. The WebM muxer takes attachments and leaves them out.
    if (std::string(format.name) != "matroska") return false;
  } else if (stream.codecpar->codec_id == AV_CODEC_ID_NONE) {
    return false;
  }
  // These containers state the configuration of AAC once, in their header.
  if (survey_->changing_audio.contains(stream.index)) return false;
  if (is_cover(stream)) {
    // The MOV muxer takes covers and leaves them out.
    return std::string(format.name) != "mov" && stream.attached_pic.size > 0 &&
           muxer_takes(format, [&](AVFormatContext& output) { add_cover(stream, output); });
  }
  const auto add = [&](AVFormatContext& output) {
    AVStream& target = *avformat_new_stream(&output, nullptr);
    copy_tags(stream.metadata, &target.metadata);
    describe_copy(stream, target, output);
  };
  return muxer_takes(format, add, routes_[static_cast<std::size_t>(stream.index)].first.get());
}

std::string StreamCopier::describe_losses(const std::vector<const AVStream*>& lost,
                                          const std::string& output) const {
  if (lost.empty()) return {};
  std::string names;
  for (const AVStream* stream : lost) names += (names.empty() ? "" : ", ") + name_of(*stream);
  static constexpr const char* kContainers[][2] = {
      {"matroska", ".mkv"}, {"mp4", ".mp4"}, {"mov", ".mov"}};
  long best = 0;
  std::string best_name;
  for (const auto& container : kContainers) {
    const AVOutputFormat* format = av_guess_format(container[0], nullptr, nullptr);
    if (format == nullptr) continue;
    const long kept = std::count_if(
        lost.begin(), lost.end(), [&](const AVStream* stream) { return holds(*format, *stream); });
    if (kept > best) {
      best = kept;
      best_name = container[1];
    }
  }
  const std::string advice =
      best == 0 ? std::string("no supported container keeps them")
                : fmt::format("an output named {} keeps {}", best_name,
                              best == static_cast<long>(lost.size()) ? "them" : "some of them");
  return fmt::format("{} cannot hold these streams, which are dropped: {}; {}", output, names,
                     advice);
}

std::string StreamCopier::losses_without_container(const std::string& output) const {
  std::vector<const AVStream*> lost;
  for (const Route& route : routes_) {
    const AVStream* stream = route.source;
    if (is_disc_navigation(*stream)) continue;
    if (stream->index != video_stream_ && !is_made_by_muxer(*stream, input_.file().nb_chapters)) {
      lost.push_back(stream);
    }
  }
  return describe_losses(lost, output);
}

bool StreamCopier::add_stream(const AVStream& source, AVFormatContext& output) {
  const AVOutputFormat& format = *output.oformat;
  Route& route = routes_[static_cast<std::size_t>(source.index)];
  if (!holds(format, source)) {
    if (!is_cover(source)) route.converter = converter_for(format, source);
    if (!route.converter) return false;
  }
  if (is_cover(source)) {
    route.target = add_cover(source, output);
    return true;
  }
  AVStream& target = *avformat_new_stream(&output, nullptr);
  route.target = &target;
  if (route.converter) {
    route.converter->describe(target);
    const char* codec = avcodec_get_name(target.codecpar->codec_id);
    if (survey_->changing_audio.contains(source.index)) {
      log::info("{}: {} changes its format midway, and is re-encoded as {} with {} channels", path_,
                name_of(source), codec, target.codecpar->ch_layout.nb_channels);
    } else {
      log::info("{}: {} is converted to {}, which {} supports", path_, name_of(source), codec,
                format.name);
    }
  } else {
    describe_copy(source, target, output);
    target.duration = range_ ? 0 : source.duration;
  }
  route.time_base = target.time_base;
  target.avg_frame_rate = source.avg_frame_rate;
  target.r_frame_rate = source.r_frame_rate;
  target.sample_aspect_ratio = source.sample_aspect_ratio;
  target.disposition = source.disposition;
  copy_tags(source.metadata, &target.metadata);
  return true;
}

AVStream* StreamCopier::add_streams(AVFormatContext& output, std::string& losses) {
  read_ahead();
  AVStream* video = nullptr;
  std::vector<const AVStream*> lost;
  for (std::size_t i = 0; i < routes_.size(); ++i) {
    const AVStream* source = routes_[i].source;
    if (static_cast<int>(i) == video_stream_) {
      video = avformat_new_stream(&output, nullptr);
      video->disposition = source->disposition;
      copy_tags(source->metadata, &video->metadata);
      input_.leave_out(static_cast<int>(i));
      continue;
    }
    const bool made_by_muxer = is_made_by_muxer(*source, input_.file().nb_chapters);
    const bool kept = !made_by_muxer && add_stream(*source, output);
    if (!kept || is_cover(*source)) input_.leave_out(static_cast<int>(i));
    const bool made_again =
        made_by_muxer && (is_mp4_family(*output.oformat) || input_.file().nb_chapters > 0);
    if (!kept && !made_again && !is_disc_navigation(*source)) lost.push_back(source);
  }
  copy_file_tags(input_.file(), path_, output);
  if (!is_open(range_)) {
    copy_chapters(input_.file(), input_.timeline().start(), range_, range_base_, output);
  }
  keep_negative_starts(output);
  if (!streams_may_change(input_.file())) {
    ended_ = routes_.size() == 1;  // There is only the video.
    if (range_ && !ended_) seek_to_range();
  }
  losses = describe_losses(lost, fmt::format("the {} container", output.oformat->name));
  return video;
}

void StreamCopier::seek_to_range() {
  constexpr double kMargin = 2;  // seconds by which a seek may change the order of the streams
  const double begin = static_cast<double>(range_->begin) * av_q2d(range_base_);
  const auto survey = survey_start(path_, input_.file());
  const std::vector<EntryPoint>& points = survey->entries.points;
  const auto after = std::ranges::lower_bound(points, begin - kMargin, {}, &EntryPoint::passed);
  if (after == points.begin()) return;
  sought_ = open_at(path_, *std::prev(after), *packet_);
  if (!sought_) return;
  ahead_.clear();
  sought_->leave_out(video_stream_);
}

/// Sound coded with a lead-in starts before zero. MP4 says so with an edit list. Matroska stores
/// such blocks too, so it must not shift all streams to make times positive; of Opus it states the
/// length of the lead-in, which readers subtract from the stored times.
void StreamCopier::keep_negative_starts(AVFormatContext& output) {
  keeps_hidden_sound_ = is_mp4_family(*output.oformat);
  if (keeps_hidden_sound_) return;
  output.avoid_negative_ts = 0;
  if (kMatroskaAddsCodecDelay) return;
  for (Route& route : routes_) {
    if (route.target == nullptr) continue;
    const AVCodecParameters& parameters = *route.target->codecpar;
    if (parameters.codec_id == AV_CODEC_ID_OPUS) route.lead_in = parameters.initial_padding;
  }
}

void StreamCopier::follow_video(std::int64_t pts, int bytes) {
  video_reached_ = std::max(video_reached_, pts);
  if (held_bytes_) *held_bytes_ += bytes;
}

void StreamCopier::end_range(AVFormatContext& output, std::int64_t end) {
  if (!range_ || !is_open(range_)) return;
  range_->end = std::max(end, range_->begin + 1);
  copy_chapters(input_.file(), input_.timeline().start(), range_, range_base_, output);
}

bool StreamCopier::must_wait(const AVStream& source, const AVPacket& packet) {
  // The muxer keeps the video in memory while a subtitle waits. Beyond this size and its usual
  // buffer, the subtitle is written with its whole duration.
  constexpr std::int64_t kMostHeldBytes = 256 << 20;
  const std::int64_t held = std::exchange(held_bytes_, std::nullopt).value_or(0);
  const std::int64_t time = packet.pts != AV_NOPTS_VALUE ? packet.pts : packet.dts;
  if (!is_open(range_) || time == AV_NOPTS_VALUE) return false;
  const std::int64_t shown = av_rescale_q(video_reached_, range_base_, source.time_base) - time;
  if (shown < 0) return true;
  if (source.codecpar->codec_type != AVMEDIA_TYPE_SUBTITLE || packet.duration <= shown)
    return false;
  const bool is_long =
      av_rescale_q(shown, source.time_base, {1, AV_TIME_BASE}) > kInterleaveMicroseconds;
  if (!is_long || held <= kMostHeldBytes) held_bytes_ = held;
  return held_bytes_.has_value();
}

/// Cuts and shifts a packet when only a part of the source is written; false: outside of it.
bool StreamCopier::place_in_range(const AVStream& source, AVPacket& packet) const {
  if (!range_) return true;
  const std::int64_t begin = av_rescale_q(range_->begin, range_base_, source.time_base);
  const std::int64_t end =
      is_open(range_) ? kUntilLastFrame : av_rescale_q(range_->end, range_base_, source.time_base);
  const std::int64_t time = packet.pts != AV_NOPTS_VALUE ? packet.pts : packet.dts;
  if (time == AV_NOPTS_VALUE) return true;
  const bool subtitle = source.codecpar->codec_type == AVMEDIA_TYPE_SUBTITLE;
  const std::int64_t last = time + std::max<std::int64_t>(packet.duration, 0);
  if (time >= end || (subtitle ? last <= begin && time < begin : time < begin)) return false;
  if (subtitle && packet.duration > 0) {
    packet.duration = std::min(last, end) - std::max(time, begin);
    if (time < begin) packet.pts = packet.dts = begin;
  }
  if (packet.pts != AV_NOPTS_VALUE) packet.pts -= begin;
  if (packet.dts != AV_NOPTS_VALUE) packet.dts -= begin;
  return true;
}

void StreamCopier::schedule(Route& route, AVPacket& packet) {
  AVStream& target = *route.target;
  const AVCodecParameters& codec = *target.codecpar;
  if (codec.codec_type == AVMEDIA_TYPE_AUDIO && !route.converter && codec.sample_rate > 0) {
    // Containers with coarse times shake; the samples between two packets are exact.
    const int known = av_get_audio_frame_duration2(target.codecpar, packet.size);
    packet.dts = av_rescale_delta(route.time_base, packet.dts, {1, codec.sample_rate},
                                  known > 0 ? known : codec.frame_size, &route.last_sample,
                                  target.time_base);
    packet.pts = packet.dts;
    packet.duration = av_rescale_q(packet.duration, route.time_base, target.time_base);
  } else {
    av_packet_rescale_ts(&packet, route.time_base, target.time_base);
  }
  const std::int64_t lead_in = av_rescale_q(route.lead_in, {1, 48000}, target.time_base);
  packet.dts += lead_in;
  if (packet.pts != AV_NOPTS_VALUE) packet.pts += lead_in;
  if (route.last_dts != AV_NOPTS_VALUE && packet.dts <= route.last_dts) {
    packet.dts = route.last_dts + (codec.codec_type == AVMEDIA_TYPE_SUBTITLE ? 0 : 1);
    if (packet.pts != AV_NOPTS_VALUE) packet.pts = std::max(packet.pts, packet.dts);
  }
  route.last_dts = packet.dts;
  packet.stream_index = target.index;
  packet.pos = -1;
}

void StreamCopier::take(Route& route, AVPacket* packet) {
  const std::size_t before = ready_.size();
  if (route.converter) {
    route.converter->convert(packet, ready_);
  } else if (packet != nullptr) {
    PacketHandle copy = new_packet();
    av_packet_move_ref(copy.get(), packet);
    ready_.push_back(std::move(copy));
  }
  for (std::size_t i = before; i < ready_.size(); ++i) schedule(route, *ready_[i]);
}

bool StreamCopier::fetch() {
  int errors = 0;
  while (ready_.empty() && !ended_) {
    av_packet_unref(packet_.get());
    int error = 0;
    if (ahead_.empty()) {
      error = (sought_ ? *sought_ : input_).read(*packet_);
    } else {
      std::swap(packet_, ahead_.front());
      ahead_.pop_front();
    }
    if (error == AVERROR_EOF || errors > kMaxReadErrors) {
      ended_ = true;
      for (Route& route : routes_) {
        if (route.converter) take(route, nullptr);
      }
      break;
    }
    if (error < 0) {
      ++errors;
      continue;
    }
    errors = 0;
    Route* found = route_of(*packet_);
    if (found == nullptr || found->target == nullptr) continue;
    Route& route = *found;
    const AVStream& source = *route.source;
    if (must_wait(source, *packet_)) {
      ahead_.push_front(std::exchange(packet_, new_packet()));
      break;
    }
    if (!place_in_range(source, *packet_)) continue;
    if (packet_->dts == AV_NOPTS_VALUE) packet_->dts = packet_->pts;
    if (packet_->dts == AV_NOPTS_VALUE) continue;
    // Sound before the start of an edit list is not heard; only MP4 can say so. Elsewhere the
    // packet before the first to be heard is kept, which decoders begin with.
    const bool hidden = source.codecpar->codec_type == AVMEDIA_TYPE_AUDIO &&
                        (packet_->flags & AV_PKT_FLAG_DISCARD) != 0 &&
                        packet_->dts + 2 * packet_->duration <= 0;
    if (hidden && !route.converter && !keeps_hidden_sound_) continue;
    take(route, packet_.get());
  }
  return !ready_.empty();
}

void StreamCopier::write_covers(AVFormatContext& output) const {
  for (const Route& route : routes_) {
    const AVStream& source = *route.source;
    const AVStream* target = route.target;
    // An attached file is written with the header.
    if (!is_cover(source) || target == nullptr || !is_cover(*target)) continue;
    const PacketHandle picture(av_packet_clone(&source.attached_pic));
    if (!picture) throw std::bad_alloc();
    picture->stream_index = target->index;
    picture->pts = picture->dts = 0;
    if (check_) check_(picture->size);
    const int error = av_write_frame(&output, picture.get());
    if (error < 0) {
      throw Error(fmt::format("cannot copy the cover art of {}: {}", path_, av_message(error)));
    }
  }
}

void StreamCopier::copy_until(AVFormatContext& output, double seconds) {
  while (fetch()) {
    const PacketHandle& packet = ready_.front();
    const AVStream& target = *output.streams[packet->stream_index];
    if (static_cast<double>(packet->dts) * av_q2d(target.time_base) > seconds) break;
    if (check_) check_(packet->size);
    const int error = av_interleaved_write_frame(&output, packet.get());
    ready_.pop_front();
    if (error == AVERROR_INVALIDDATA) {
      ++damaged_packets_;
    } else if (error < 0) {
      throw Error(fmt::format("cannot copy a packet of stream {} of {}: {}", target.index, path_,
                              av_message(error)));
    }
  }
  // Without a limit, the muxer holds the video back until the waiting subtitle is written.
  output.max_interleave_delta = held_bytes_ ? 0 : kInterleaveMicroseconds;
}

void StreamCopier::copy_rest(AVFormatContext& output) {
  copy_until(output, std::numeric_limits<double>::infinity());
}

}  // namespace oasis::media
