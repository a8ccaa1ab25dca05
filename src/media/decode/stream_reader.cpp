#include "media/decode/stream_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>
#include <string_view>
#include <utility>

#include "core/threads.h"
#include "media/av_versions.h"
#include "media/decode/display_aspect.h"
#include "media/decode/entry_point.h"
#include "media/decode/later_alpha.h"
#include "media/decode/survey.h"
#include "media/image/undeveloped.h"
#include "media/stream_address.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Gives the decoder a device. FFmpeg uses it where codec and format allow.
void decode_on(const std::string& hardware, AVCodecContext& decoder) {
  const AVHWDeviceType type = av_hwdevice_find_type_by_name(hardware.c_str());
  if (type == AV_HWDEVICE_TYPE_NONE) {
    std::string known;
    for (auto next = av_hwdevice_iterate_types(type); next != AV_HWDEVICE_TYPE_NONE;
         next = av_hwdevice_iterate_types(next)) {
      known += fmt::format("{}{}", known.empty() ? "" : ", ", av_hwdevice_get_type_name(next));
    }
    throw Error(ExitCode::usage,
                fmt::format("this FFmpeg has no hardware decoder '{}', only {}", hardware, known));
  }
  const int error = av_hwdevice_ctx_create(&decoder.hw_device_ctx, type, nullptr, nullptr, 0);
  if (error < 0) {
    throw Error(
        fmt::format("no {} device is available ({}); omit --hwaccel", hardware, av_message(error)));
  }
}

}  // namespace

StreamReader::StreamReader(const std::string& path, const ReaderOptions& options, bool judges_alpha)
    : path_(path), options_(options), source_(path), packet_(new_packet()), picture_(new_frame()) {
  quiet_ = options.quiet;
  const int index = find_video_stream();
  if (index < 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} has no video stream; pass a video or an image", path));
  }
  stream_ = source_.file().streams[index];
  leave_out_other_streams();
  open_decoder(thread_count(options.threads));
  has_picture_ = decode();
  if (!has_picture_) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("no frame of {} can be decoded; the file is damaged or empty", path));
  }
  describe(*picture_);
  if (judges_alpha) judge_alpha();
  set_up_filters();
  tell_of_other_streams();
  tell_of_pictures();
}

int StreamReader::find_video_stream() {
  const AVFormatContext& file = source_.file();
  int index = default_video_stream(file);
  if (index >= 0 || !streams_may_change(file) || !can_survey(path_, file)) return index;
  while (source_.read(*packet_) == 0) {
    index = default_video_stream(file);
    if (index == packet_->stream_index) break;  // `feed_decoder` starts with this packet
    av_packet_unref(packet_.get());
  }
  return index;
}

void StreamReader::leave_out_other_streams() {
  for (int i = 0; i < static_cast<int>(source_.file().nb_streams); ++i) {
    if (i != stream_->index) source_.leave_out(i);
  }
}

void StreamReader::tell_of_other_streams() {
  const AVFormatContext& file = source_.file();
  if (file.nb_streams < 2 || !is_pipe(path_)) return;
  for (unsigned i = 0; refuses_audio_ && i < file.nb_streams; ++i) {
    if (file.streams[i]->codecpar->codec_type != AVMEDIA_TYPE_AUDIO) continue;
    throw Error(ExitCode::usage,
                fmt::format("{} has audio, which cannot be copied from a pipe: pass a file, or "
                            "send only the video (ffmpeg -an)",
                            path_ == "-" ? "standard input" : path_));
  }
  if (std::exchange(told_of_pipe_, true)) return;
  warn(fmt::format("{}: only the video is read from a pipe, not its other streams", path_));
}

void StreamReader::refuse_piped_audio() {
  refuses_audio_ = true;
  tell_of_other_streams();
}

bool StreamReader::needs_libvpx() const {
  const AVCodecID codec = stream_->codecpar->codec_id;
  return options_.transparency != Transparency::ignore && has_webm_alpha() &&
         (codec == AV_CODEC_ID_VP8 || codec == AV_CODEC_ID_VP9);
}

void StreamReader::open_decoder(int threads) {
  if (stream_->codecpar->codec_id == AV_CODEC_ID_EXR) {  // from a pipe, a URL or a container
    throw Error(ExitCode::unreadable_input, explain_linear_light(path_));
  }
  const AVCodec* codec = avcodec_find_decoder(stream_->codecpar->codec_id);
  if (needs_libvpx()) {
    const bool vp8 = stream_->codecpar->codec_id == AV_CODEC_ID_VP8;
    codec = avcodec_find_decoder_by_name(vp8 ? "libvpx" : "libvpx-vp9");
    if (codec == nullptr) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{} has an alpha channel that only libvpx decodes; use an FFmpeg "
                              "that was built with libvpx",
                              path_));
    }
  }
  if (codec == nullptr) {
    throw Error(
        ExitCode::unreadable_input,
        fmt::format("{} is encoded as {}, which this FFmpeg cannot decode; convert it first", path_,
                    avcodec_get_name(stream_->codecpar->codec_id)));
  }
  decoder_.reset(avcodec_alloc_context3(codec));
  avcodec_parameters_to_context(decoder_.get(), stream_->codecpar);
  decoder_->pkt_timebase = stream_->time_base;
  decoder_->thread_count = std::min(threads, 16);
  keep_positions(*decoder_);
  if (!options_.hardware.empty()) decode_on(options_.hardware, *decoder_);
  const int error = avcodec_open2(decoder_.get(), codec, nullptr);
  if (error < 0) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("cannot decode {} ({}): {}", path_, codec->name, av_message(error)));
  }
}

bool StreamReader::can_reread() const {
  const AVFormatContext& file = source_.file();
  const bool seekable = file.pb != nullptr && file.pb->seekable != 0 && file.duration > 0;
  return can_survey(path_, file) || (seekable && !is_pipe(path_));
}

ClipAlpha::Planes StreamReader::later_alpha() const {
  if (!can_reread() || !picture_kind(*picture_, *stream_->codecpar).has_alpha) return {};
  return read_later_alpha(path_, info_, options_.threads);
}

void StreamReader::judge_alpha() {
  if (options_.transparency == Transparency::ignore) return;
  // In a graph of several chains, the source's alpha may bypass the `format` filter.
  if (has_opaque_format(options_.filter) && options_.filter.find(';') == std::string::npos) {
    alpha_ = ClipAlpha(options_.transparency, {});  // A later filter may add an alpha channel.
    return;
  }
  if (alpha_kind_ == AlphaKind::none) return;
  const auto scan = [&] {
    return options_.scans_alpha && can_reread() &&
           has_visible_pixel(path_, info_, options_.threads);
  };
  alpha_ = ClipAlpha(
      options_.transparency, read_alpha(*picture_), [&] { return later_alpha(); }, scan);
  info_.unused_alpha = alpha_.is_unused();
  assumes_unused_alpha_ = alpha_.is_unused() && !can_reread();
}

void StreamReader::note_damage(const std::string& what) {
  if (damaged_ahead_) damaged_ahead_ = true;
  if (before_entry_ || damaged_ahead_) return;
  if (!damaged_) warn(fmt::format("{}: {}; the decodable part is kept", path_, what));
  damaged_ = true;
}

void StreamReader::check_packet(const AVPacket* packet) {
  // The mark of a joint is on one of the last packets before it, as parsers look ahead.
  constexpr int kBeforeJoint = 3;
  const std::size_t piece = source_.timeline().piece(stream_->index);
  const bool joined = piece != piece_;
  piece_ = piece;
  if (joined) {
    packets_to_damage_ = 0;
  } else if (packets_to_damage_ > 0 && (packet == nullptr || --packets_to_damage_ == 0)) {
    note_damage("part of the file is damaged");
  } else if (packet != nullptr && (packet->flags & AV_PKT_FLAG_CORRUPT) != 0) {
    packets_to_damage_ = kBeforeJoint;
  }
}

void StreamReader::feed_decoder() {
  const int error = packet_->size > 0 ? 0 : source_.read(*packet_);
  if (error == AVERROR_EOF || read_errors_ > kMaxReadErrors) {
    check_packet(nullptr);
    avcodec_send_packet(decoder_.get(), nullptr);
    flushing_ = true;
    return;
  }
  if (error == AVERROR(EAGAIN)) return;
  if (error < 0) {
    ++read_errors_;
    note_damage(fmt::format("part of the file cannot be read ({})", av_message(error)));
    return;
  }
  read_errors_ = 0;
  if (packet_->stream_index != stream_->index) {  // of a stream that starts late
    source_.leave_out(packet_->stream_index);
    av_packet_unref(packet_.get());
    tell_of_other_streams();
    return;
  }
  if (packets_++ == 0 && decoder_->codec_id == AV_CODEC_ID_TIFF) {
    const std::string_view tiff(reinterpret_cast<const char*>(packet_->data),
                                static_cast<std::size_t>(packet_->size));
    alpha_kind_ = tiff_alpha_kind(tiff, [&](std::size_t offset, std::size_t count) {
      return std::string(tiff.substr(std::min(offset, tiff.size()), count));
    });
  }
  check_packet(packet_.get());
  note_position(*packet_);
  const int sent = avcodec_send_packet(decoder_.get(), packet_.get());
  if (sent < 0 && sent != AVERROR(EAGAIN) && sent != AVERROR_EOF) {
    note_damage(fmt::format("a frame cannot be decoded ({})", av_message(sent)));
  }
  av_packet_unref(packet_.get());
}

bool StreamReader::decode() {
  while (!ended_) {
    const int error = avcodec_receive_frame(decoder_.get(), picture_.get());
    if (error == 0) {
      // Up to FFmpeg 6.1, libdav1d returns the frames that an edit list cuts off.
      if ((picture_->flags & AV_FRAME_FLAG_DISCARD) != 0 && !options_.keeps_cut_frames) continue;
      if (picture_->decode_error_flags != 0) note_damage("a frame is damaged");
      if (picture_->hw_frames_ctx != nullptr) {
        fetch_picture();
      } else if (!options_.hardware.empty() && pictures_ == 0) {
        warn(fmt::format("{}: {} cannot decode this video; using the CPU", path_,
                         options_.hardware));
      }
      // VP8 is always BT.601, which libvpx does not report.
      if (decoder_->codec_id == AV_CODEC_ID_VP8 && needs_libvpx()) {
        picture_->colorspace = AVCOL_SPC_BT470BG;
      }
      if (assumes_unused_alpha_ && !is_invisible(read_alpha(*picture_))) {
        throw Error(ExitCode::unreadable_input,
                    fmt::format("{} starts with a fully transparent frame, which in a pipe or "
                                "stream cannot be told from an unused alpha channel: pass a file",
                                path_));
      }
      check_aspect();
      return true;
    }
    if (error == AVERROR_EOF) {
      ended_ = true;
    } else if (error == AVERROR(EAGAIN)) {
      feed_decoder();
    } else {
      note_damage(fmt::format("a frame cannot be decoded ({})", av_message(error)));
      if (flushing_ && ++read_errors_ > kMaxReadErrors) ended_ = true;
    }
  }
  return false;
}

void StreamReader::check_aspect() {
  AVFrame& picture = *picture_;
  if (options_.display_aspect.num > 0) {
    picture.sample_aspect_ratio =
        sample_aspect_for(to_av(options_.display_aspect), picture.width, picture.height);
    return;
  }
  const AVRational aspect =
      display_aspect_of(picture.sample_aspect_ratio, picture.width, picture.height);
  if (first_aspect_.num == 0) {
    first_aspect_ = aspect;
    first_width_ = picture.width;
    first_height_ = picture.height;
  }
  // Another size has a warning of its own.
  if (picture.width != first_width_ || picture.height != first_height_) return;
  if (is_same_aspect(aspect, first_aspect_) || std::exchange(aspect_warned_, true)) return;
  warn(
      fmt::format("{}: the aspect ratio changes from {} to {}, but all frames keep that of the "
                  "start; --filter setdar={}/{} gives them the later one",
                  path_, aspect_text(first_aspect_), aspect_text(aspect), aspect.num, aspect.den));
}

bool StreamReader::deinterlace() {
  if (!deinterlacer_) return decode();
  for (bool more = true; !deinterlacer_->pull(*picture_);) {
    if (!more) return false;
    more = decode();
    if (more) complete_tags(decoded_color_);
    deinterlacer_->push(more ? picture_.get() : nullptr);
  }
  return true;
}

bool StreamReader::filter() {
  if (!filter_) return deinterlace();
  for (bool more = true; !filter_->pull(*picture_);) {
    if (!more) return false;
    more = deinterlace();
    if (more) complete_tags(decoded_color_);
    filter_->push(more ? picture_.get() : nullptr);
  }
  return true;
}

void StreamReader::fetch_picture() {
  FrameHandle host = new_frame();
  int error = av_hwframe_transfer_data(host.get(), picture_.get(), 0);
  if (error >= 0) error = av_frame_copy_props(host.get(), picture_.get());
  if (error < 0) {
    throw Error(fmt::format("{}: a decoded frame cannot be copied from the device ({})", path_,
                            av_message(error)));
  }
  std::swap(picture_, host);
}

double StreamReader::missing_seconds() const {
  const AVFormatContext& file = source_.file();
  const Timeline& timeline = source_.timeline();
  // Where clocks may jump, FFmpeg estimates the length from the last times in the file.
  if (stated_duration_ == 0 && file.duration_estimation_method != AVFMT_DURATION_FROM_STREAM)
    return 0;
  const double expected =
      stated_duration_ > 0
          ? static_cast<double>(stated_duration_) * av_q2d(stream_->time_base)
          : static_cast<double>(std::max<std::int64_t>(file.duration, 0)) / AV_TIME_BASE;
  // A picture may stand while the sound goes on: only a file that ends in all streams is cut.
  const double end =
      timeline.follows(stream_->index)
          ? static_cast<double>(timeline.reached()) / AV_TIME_BASE
          : static_cast<double>(last_pts_ + last_duration_) * info_.time_base.value();
  // A stated length may or may not count the time before the first picture.
  const double start = static_cast<double>(std::max<std::int64_t>(timeline.start(), 0));
  return expected - end - start / AV_TIME_BASE;
}

double StreamReader::end_of_all_streams() const {
  if (damaged_ || filter_) return 0;
  const AVFormatContext& file = source_.file();
  const Timeline& timeline = source_.timeline();
  const bool is_stated = file.duration_estimation_method == AVFMT_DURATION_FROM_STREAM;
  const std::int64_t end = timeline.follows(stream_->index) ? timeline.reached()
                           : is_stated                      ? file.duration
                                                            : 0;
  return static_cast<double>(std::max<std::int64_t>(end, 0)) / AV_TIME_BASE;
}

void StreamReader::check_for_missing_end() {
  if (damaged_ || pictures_ == 0) return;
  // With all packets present, the remaining time is the last frame's, which a demuxer may not
  // state.
  const bool has_all = packets_ == stream_->nb_frames;
  const double missing = has_all || source_.timeline().has_jumped() ? 0 : missing_seconds();
  const double frame_seconds = 1.0 / std::max(1.0, info_.frame_rate.value());
  if (missing > std::max(0.25, 4 * frame_seconds)) {
    note_damage(
        fmt::format("the video ends {:.2f} s early, the file seems to be truncated", missing));
  } else if (source_.is_truncated()) {
    note_damage("the input is truncated: it ends inside a frame or packet");
  }
}

void StreamReader::take_times(Frame& frame) {
  std::int64_t pts = picture_->best_effort_timestamp;
  std::int64_t duration = std::max<std::int64_t>(duration_of(*picture_), 0);
  if (duration == 0 && info_.frame_rate.num > 0) {
    duration = av_rescale_q(1, av_inv_q(to_av(info_.frame_rate)), to_av(info_.time_base));
  }
  if (pts == AV_NOPTS_VALUE)
    pts = pictures_ == 0 ? 0 : last_pts_ + std::max<std::int64_t>(last_duration_, 1);
  if (pictures_ > 0 && pts <= last_pts_) pts = last_pts_ + 1;
  frame.pts = pts;
  frame.duration = duration;
  last_pts_ = pts;
  last_duration_ = duration;
  ++pictures_;
}

void StreamReader::match_size(Frame& frame) {
  if (frame.width == info_.width && frame.height == info_.height) return;
  if (!size_warned_) {
    warn(fmt::format(
        "{}: the resolution changes: frame {} is {}x{}; all frames are resized to {}x{}", path_,
        pictures_, frame.width, frame.height, info_.width, info_.height));
    size_warned_ = true;
  }
  scratch_.resize(info_.width, info_.height);
  for (int channel = 0; channel < 3; ++channel) {
    const cv::Mat from(frame.height, frame.width, CV_32F, frame.plane(channel));
    cv::Mat to(info_.height, info_.width, CV_32F, scratch_.plane(channel));
    cv::resize(from, to, to.size(), 0, 0, cv::INTER_CUBIC);
  }
  scratch_.alpha = resize_alpha(frame.alpha, frame.width, frame.height, info_.width, info_.height);
  scratch_.pts = frame.pts;
  scratch_.duration = frame.duration;
  std::swap(frame, scratch_);
}

bool StreamReader::take_picture(Frame& frame) {
  if (!has_picture_ && !filter()) {
    check_for_missing_end();
    return false;
  }
  has_picture_ = false;
  if (!deinterlacer_ && is_interlaced(*picture_)) tell_of_interlacing();
  take_times(frame);
  return true;
}

const AVFrame* StreamReader::next_picture() {
  if (!has_picture_ && !filter()) return nullptr;
  has_picture_ = false;
  return picture_.get();
}

std::optional<std::int64_t> StreamReader::end_of_last_read() {
  damaged_ahead_ = false;
  aspect_warned_ = true;
  if (next_picture() == nullptr || damaged_ahead_ == true) return std::nullopt;
  Frame next;
  take_times(next);
  return next.pts;
}

void StreamReader::complete_tags(const ColorInfo& color) {
  PictureKind kind = picture_kind(*picture_, *stream_->codecpar);
  // What was guessed of the first picture holds for all; what a picture states counts.
  if (kind.matrix_guessed) kind.color.matrix = color.matrix;
  if (kind.range_guessed) kind.color.full_range = color.full_range;
  picture_->colorspace = static_cast<AVColorSpace>(kind.color.matrix);
  picture_->color_range = kind.color.full_range ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
  picture_->chroma_location = static_cast<AVChromaLocation>(kind.chroma_location);
}

bool StreamReader::has_final_shape() const {
  return orientation_.identity() && picture_->width == info_.width &&
         picture_->height == info_.height;
}

bool StreamReader::take_alpha(Frame& frame) {
  frame.alpha = alpha_.is_ignored() ? std::vector<float>() : read_alpha(*picture_);
  if (!is_opaque(frame.alpha)) return false;
  frame.alpha =
      alpha_.of_opaque_frame(static_cast<std::size_t>(picture_->width) * picture_->height);
  // An opaque frame is converted exactly like one from FFmpeg's own decoder, which has no alpha.
  if (picture_->format == AV_PIX_FMT_YUVA420P && needs_libvpx()) {
    picture_->format = AV_PIX_FMT_YUV420P;
  }
  return true;
}

void StreamReader::import(Frame& frame) {
  converter_.to_frame(*picture_, frame);
  if (alpha_.apply(frame, alpha_kind_)) tell_of_compositing();
  av_frame_unref(picture_.get());
  turn_upright(orientation_, frame, scratch_);
  match_size(frame);
}

bool StreamReader::next(Frame& frame) {
  FrameHandle picture = next_unconverted(frame);
  if (!picture) return false;
  convert(std::move(picture), frame);
  return true;
}

FrameHandle StreamReader::next_unconverted(Frame& frame) {
  return take_picture(frame) ? std::exchange(picture_, new_frame()) : nullptr;
}

void StreamReader::convert(FrameHandle picture, Frame& frame) {
  picture_ = std::move(picture);
  std::vector<std::uint8_t> captions;
  const AVFrameSideData* data = av_frame_get_side_data(picture_.get(), AV_FRAME_DATA_A53_CC);
  if (data != nullptr) captions.assign(data->data, data->data + data->size);
  complete_tags(info_.color);
  yuv_ = take_alpha(frame) && has_final_shape() ? yuv_image_of(*picture_) : std::nullopt;
  if (yuv_ && !converts_yuv_) {
    av_frame_unref(picture_.get());
  } else {
    import(frame);
  }
  frame.captions = std::move(captions);
}

bool StreamReader::next_bytes(Frame& frame, std::uint8_t* rgb) {
  if (!take_picture(frame)) return false;
  complete_tags(info_.color);
  if (take_alpha(frame) && has_final_shape()) {
    converter_.to_bytes(*picture_, rgb);
    av_frame_unref(picture_.get());
  } else {
    import(frame);
    to_rgb_bytes(frame, rgb);
  }
  return true;
}

bool StreamReader::skip(Frame& frame) {
  if (!take_picture(frame)) return false;
  av_frame_unref(picture_.get());
  return true;
}

std::int64_t StreamReader::skip_to_entry_point(const FrameRange& range) {
  if (pictures_ > 0 || !has_picture_ || is_filtered() || options_.keeps_cut_frames) return 0;
  const auto entry = survey_start(path_, source_.file(), range)->entries.before(range, info_);
  if (!entry || entry->packet < packets_) return 0;
  PacketHandle packet = new_packet();
  auto sought = open_at(path_, *entry, *packet);
  if (!sought) return 0;

  source_ = std::move(*sought);
  stream_ = source_.file().streams[packet->stream_index];
  packet_ = std::move(packet);  // `feed_decoder` starts with this packet
  packets_ = entry->packet;
  leave_out_other_streams();
  restart_decoder(/*at_key=*/true);
  const KeyFrame& key = entry->key;
  before_entry_ = true;
  do {
    has_picture_ = deinterlace();
  } while (has_picture_ && picture_->pts < key.pts);
  before_entry_ = false;
  if (!has_picture_ || picture_->pts != key.pts) note_damage("a keyframe cannot be decoded");
  last_pts_ = key.pts - 1;
  return pictures_ = key.number;
}

void StreamReader::restart_decoder(bool at_key) {
  avcodec_flush_buffers(decoder_.get());
  // After the keyframe of an open GOP, the H.264 decoder holds back frames that it cannot know to
  // be whole. With this flag, the HEVC decoder of FFmpeg 8 would add frames at later splices.
  if (at_key && decoder_->codec_id == AV_CODEC_ID_H264) {
    decoder_->flags |= AV_CODEC_FLAG_OUTPUT_CORRUPT;
  }
  has_picture_ = flushing_ = ended_ = false;
}

bool StreamReader::seek(double seconds, std::int64_t position) {
  if (!source_.seek(seconds, position)) return false;
  restart_decoder(/*at_key=*/position >= 0);
  if (deinterlacer_) deinterlacer_->restart();
  if (filter_) filter_->restart();
  return true;
}

std::int64_t StreamReader::next_key_position() {
  if (filter_ || deinterlacer_) return -1;  // its pictures may be made of several
  if (!has_picture_) has_picture_ = decode();
  return has_picture_ && is_key(*picture_) ? position_of(*picture_) : -1;
}

}  // namespace oasis::media
