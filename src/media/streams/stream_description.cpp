// The parts of `StreamReader` that fill in its `VideoInfo` and set up deinterlacing and filters.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <memory>
#include <new>
#include <regex>
#include <utility>

#include "media/av_versions.h"
#include "media/decode/display_aspect.h"
#include "media/decode/field_kind.h"
#include "media/decode/older_reading.h"
#include "media/decode/stream_reader.h"
#include "media/decode/survey.h"
#include "media/image/alpha.h"
#include "media/stream_address.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

/// Returns the duration that the container states for this stream alone, in its time base, or 0.
std::int64_t stated_duration(const AVStream& stream) {
  // `stream.duration` is reliable only with an index; otherwise FFmpeg fills in the file's
  // duration.
  if (stream.nb_frames > 0 && stream.duration > 0) return stream.duration;
  const AVDictionaryEntry* tag = av_dict_get(stream.metadata, "DURATION", nullptr, 0);
  int hours = 0, minutes = 0;
  double seconds = 0;
  if (tag == nullptr || std::sscanf(tag->value, "%d:%d:%lf", &hours, &minutes, &seconds) != 3) {
    return 0;
  }
  return std::llround((hours * 3600.0 + minutes * 60.0 + seconds) / av_q2d(stream.time_base));
}

/// Updates the frame rates, frame count and time base in `info` to those after deinterlacing.
/// `fraction` is the fraction of the video that is interlaced.
void describe_deinterlaced(const FieldSample& sample, double fraction, VideoInfo& info) {
  const bool film = sample.kind == FieldKind::film;
  const double stated = info.frame_rate.value();
  AVRational rate = to_av(info.frame_rate);  // the frame rate of the interlaced frames
  if ((film || sample.mixed) && std::abs(sample.frame_rate / stated - 1) > 0.1) {
    if (is_pulldown_step(1 / sample.frame_rate)) rate = {30000, 1001};
    if (std::abs(sample.frame_rate - 25) < 1) rate = {25, 1};
  }
  rate = av_mul_q(rate, film ? AVRational{4, 5} : AVRational{2, 1});
  // In hard-telecined video, the progressive frames are assumed to be soft-telecined, so the whole
  // video has the film rate.
  const double share = film ? 1 : fraction;
  info.frame_count = std::llround(static_cast<double>(info.frame_count) *
                                  (share * av_q2d(rate) / stated + 1 - share));
  if (share >= 0.5) info.frame_rate = from_av(rate);
  info.variable_frame_rate |= sample.mixed || fraction < 1;
  info.nominal_frame_rate = from_av(rate);
  constexpr AVRational kFilmAndVideo = {1, 120000};  // exact for 24000/1001 and 60000/1001
  info.time_base = from_av(film ? kFilmAndVideo : av_mul_q(to_av(info.time_base), {1, 2}));
}

}  // namespace

void StreamReader::read_orientation() {
  const std::uint8_t* data = side_data_of(*stream_, AV_PKT_DATA_DISPLAYMATRIX);
  if (data == nullptr) {
    const AVFrameSideData* side =
        av_frame_get_side_data(picture_.get(), AV_FRAME_DATA_DISPLAYMATRIX);
    if (side != nullptr) data = side->data;
  }
  if (data == nullptr) return;
  const auto* matrix = reinterpret_cast<const std::int32_t*>(data);
  if (!parse_display_matrix(matrix, orientation_)) {
    warn(fmt::format("{}: the rotation is not a multiple of 90 degrees and is not applied", path_));
  }
}

void StreamReader::describe_pictures(const AVFrame& frame, const PictureKind& kind) {
  info_.width = orientation_.transposed ? frame.height : frame.width;
  info_.height = orientation_.transposed ? frame.width : frame.height;
  info_.bit_depth = kind.bit_depth;
  info_.layout = kind.layout;
  info_.chroma_location = kind.chroma_location;
  info_.color = kind.color;
  const AVCodecID codec = stream_->codecpar->codec_id;
  info_.has_alpha = kind.has_alpha && alpha_kind_ != AlphaKind::none &&
                    (!is_still_codec(codec) || !read_alpha(frame).empty());
  // PNG's interlacing (Adam7) is only a storage order, and has no fields.
  info_.interlaced = is_interlaced(frame) && codec != AV_CODEC_ID_PNG;
  const char* format = av_get_pix_fmt_name(static_cast<AVPixelFormat>(frame.format));
  info_.pixel_format = format != nullptr ? format : "unknown";
}

bool StreamReader::has_webm_alpha() const {
  const AVDictionaryEntry* mode = av_dict_get(stream_->metadata, "alpha_mode", nullptr, 0);
  return mode != nullptr && std::string(mode->value) == "1";
}

AVRational StreamReader::stored_aspect() {
  if (options_.display_aspect.num > 0) return picture_->sample_aspect_ratio;
  return av_guess_sample_aspect_ratio(&source_.file(), stream_, picture_.get());
}

void StreamReader::describe(const AVFrame& first) {
  PictureKind kind = picture_kind(first, *stream_->codecpar);
  if (kind.matrix_guessed && options_.untagged_matrix != 0) {
    kind.color.matrix = options_.untagged_matrix;
  }
  read_orientation();
  describe_pictures(first, kind);
  decoded_color_ = info_.color;
  info_.rotation = orientation_.clockwise_degrees();
  info_.time_base = from_av(stream_->time_base);
  AVRational rate = stream_->avg_frame_rate;
  if (rate.num <= 0 || rate.den <= 0) rate = av_guess_frame_rate(&source_.file(), stream_, nullptr);
  if (rate.num <= 0 || rate.den <= 0) rate = decoder_->framerate;
  if (rate.num <= 0 || rate.den <= 0) rate = {25, 1};
  info_.frame_rate = from_av(rate);
  info_.variable_frame_rate = stream_->r_frame_rate.num > 0 &&
                              std::abs(av_q2d(stream_->r_frame_rate) / av_q2d(rate) - 1) > 0.01;
  if (info_.variable_frame_rate) {
    info_.nominal_frame_rate = from_av(av_guess_frame_rate(&source_.file(), stream_, nullptr));
  }
  const AVRational aspect = stored_aspect();
  if (aspect.num > 0 && aspect.den > 0) {
    info_.sample_aspect = from_av(orientation_.transposed ? av_inv_q(aspect) : aspect);
  }
  stated_duration_ = stated_duration(*stream_);
  info_.duration_seconds =
      stated_duration_ > 0 ? static_cast<double>(stated_duration_) * av_q2d(stream_->time_base)
      : source_.file().duration > 0 ? static_cast<double>(source_.file().duration) / AV_TIME_BASE
                                    : 0;
  info_.frame_count = stream_->nb_frames > 0
                          ? stream_->nb_frames
                          : std::llround(info_.duration_seconds * info_.frame_rate.value());
  info_.start_pts = first.best_effort_timestamp == AV_NOPTS_VALUE ? 0 : first.best_effort_timestamp;
  info_.has_alpha |= has_webm_alpha();
  const AVFieldOrder order = stream_->codecpar->field_order;
  info_.interlaced |= order != AV_FIELD_UNKNOWN && order != AV_FIELD_PROGRESSIVE;
  info_.stream_index = stream_->index;
  info_.codec_name = avcodec_get_name(stream_->codecpar->codec_id);
  take_largest_size(kind);
  tell_of_colors(kind);
}

void StreamReader::take_largest_size(PictureKind& kind) {
  if (!options_.largest_size) return;
  const auto survey = survey_file(path_, source_.file());
  grows_ = static_cast<std::int64_t>(survey->width) * survey->height >
           static_cast<std::int64_t>(picture_->width) * picture_->height;
  if (!grows_) return;
  const FrameHandle largest(av_frame_clone(picture_.get()));
  if (!largest) throw std::bad_alloc();
  largest->width = survey->width;
  largest->height = survey->height;
  // An untagged colour matrix is guessed from the frame size.
  kind = picture_kind(*largest, *stream_->codecpar);
  info_.width = orientation_.transposed ? survey->height : survey->width;
  info_.height = orientation_.transposed ? survey->width : survey->height;
  AVRational aspect = survey->sample_aspect.num > 0 ? survey->sample_aspect : AVRational{1, 1};
  if (options_.display_aspect.num > 0) {
    aspect = sample_aspect_for(to_av(options_.display_aspect), survey->width, survey->height);
  }
  info_.sample_aspect = from_av(orientation_.transposed ? av_inv_q(aspect) : aspect);
  if (kind.matrix_guessed && options_.untagged_matrix == 0) {
    decoded_color_.matrix = info_.color.matrix = kind.color.matrix;
  }
}

std::string StreamReader::set_up_deinterlacer() {
  const bool asked = options_.deinterlace == Deinterlace::on;
  const bool allowed = options_.deinterlace == Deinterlace::automatic &&
                       !has_field_filter(options_.filter) &&
                       stream_->codecpar->codec_id != AV_CODEC_ID_PNG;
  if (!asked && !allowed) return "";
  const double flagged = survey_file(path_, source_.file())->interlaced;
  const bool has_flags = is_interlaced(*picture_) || flagged > 0;
  const bool expected = asked || has_flags || info_.interlaced;
  const AVRational stored_rate = to_av(info_.frame_rate);
  Deinterlacer::Settings settings{{stream_->time_base, stored_rate, {1, 1}, decoder_->thread_count},
                                  stream_->time_base};
  settings.marked = has_flags || !expected;
  std::string filters;
  if (expected) {
    const FieldSample sample = sample_fields(path_, settings.marked);
    settings.usual = sample.kind;
    if (!options_.quiet) log::info("{}: {}", path_, describe_deinterlacing(sample.kind));
    told_of_fields_ = sample.kind != FieldKind::whole;
    if (sample.kind != FieldKind::whole) {
      filters = field_filters(sample.kind, settings.marked);
      describe_deinterlaced(sample, flagged > 0 ? flagged : 1, info_);
      settings.time_base = to_av(info_.time_base);
    }
  }
  settings.on_section = [this](FieldKind kind) {
    if (std::exchange(told_of_fields_, true) || options_.quiet) return;
    log::info("{}: part of the video is {}", path_, describe_deinterlacing(kind));
  };
  deinterlacer_ = std::make_unique<Deinterlacer>(std::move(settings));
  complete_tags(decoded_color_);
  deinterlacer_->push(picture_.get());
  if (!deinterlace()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("no frame of {} can be deinterlaced; try --deinterlace off", path_));
  }
  if (is_pipe(path_) && deinterlacer_->is_in_film()) {
    info_.frame_rate = info_.nominal_frame_rate = from_av(av_mul_q(stored_rate, {4, 5}));
  }
  info_.interlaced = false;
  info_.start_pts = picture_->pts;
  return filters;
}

std::string StreamReader::preparing_filters() {
  std::string chain;
  if (orientation_.transposed) chain += ",transpose=dir=cclock_flip";
  if (orientation_.left_right) chain += ",hflip";
  if (orientation_.top_bottom) chain += ",vflip";
  orientation_ = {};
  if (grows_) {
    chain += fmt::format(",scale={}:{},setsar={}/{}:max=65535", info_.width, info_.height,
                         info_.sample_aspect.num, info_.sample_aspect.den);
  }
  return chain.empty() ? chain : chain.substr(1);
}

bool StreamReader::would_reveal_hidden_colors(const std::string& filters,
                                              const FrameFilter::Source& source) {
  if (alpha_.is_ignored() || !picture_kind(*picture_, *stream_->codecpar).has_alpha) return false;
  if (has_opaque_format(options_.filter) ||
      std::regex_search(filters, std::regex("overlay|premultiply|alphaextract|extractplanes"))) {
    return false;
  }
  const FrameHandle copy(av_frame_clone(picture_.get()));
  if (!copy) throw std::bad_alloc();
  FrameFilter trial(filters, source);
  trial.push(copy.get());
  if ((av_pix_fmt_desc_get(trial.format())->flags & AV_PIX_FMT_FLAG_ALPHA) != 0) return false;
  return !is_opaque(read_alpha(*picture_)) || !std::ranges::all_of(later_alpha(), is_opaque);
}

void StreamReader::set_up_filters() {
  const AVRational aspect = stored_aspect();
  info_.filters = set_up_deinterlacer();
  if (options_.filter.empty()) return;
  const VideoInfo decoded = info_;
  const auto [stored, upright] = filter_parts(options_.filter);
  std::string preparing = upright.empty() ? stored : prepend_filters(stored, preparing_filters());
  const FrameFilter::Source source{to_av(decoded.time_base), to_av(decoded.frame_rate), aspect,
                                   decoder_->thread_count};
  complete_tags(decoded_color_);
  if (would_reveal_hidden_colors(prepend_filters(preparing, upright), source)) {
    if (alpha_kind_ != AlphaKind::premultiplied) {
      preparing = prepend_filters("premultiply=inplace=1", preparing);  // composites on black
    }
    tell_of_compositing();
  }
  info_.filters = prepend_filters(prepend_filters(info_.filters, preparing), upright);
  filter_ = std::make_unique<FrameFilter>(prepend_filters(preparing, upright), source);
  filter_->push(picture_.get());
  has_picture_ = filter();
  if (!has_picture_) {
    throw Error(ExitCode::usage,
                fmt::format("the filters \"{}\" leave no frame of {}", info_.filters, path_));
  }
  describe_pictures(*picture_, picture_kind(*picture_, *stream_->codecpar));
  info_.color.guessed = decoded.color.guessed;
  info_.time_base = from_av(filter_->time_base());
  info_.start_pts = picture_->pts;
  if (filter_->frame_rate().num > 0) info_.frame_rate = from_av(filter_->frame_rate());
  if (info_.frame_rate != decoded.frame_rate || info_.time_base != decoded.time_base) {
    info_.nominal_frame_rate = {};
  }
  if (filter_->sample_aspect().num > 0) info_.sample_aspect = from_av(filter_->sample_aspect());
  info_.frame_count = std::llround(static_cast<double>(decoded.frame_count) *
                                   info_.frame_rate.value() / decoded.frame_rate.value());
}

void StreamReader::tell_of_colors(const PictureKind& kind) {
  if (kind.color.is_hdr() && !options_.allow_hdr) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} is HDR ({}), which is not supported here; convert it to SDR first: "
                            "oasis-infer IN OUT.mkv --sdr --model bicubic --scale 1 --codec ffv1",
                            path_, kind.color.transfer == AVCOL_TRC_SMPTE2084 ? "PQ" : "HLG"));
  }
  if (kind.matrix_guessed && options_.untagged_matrix == 0 && !options_.quiet) {
    log::info("{}: the colour matrix is not tagged; assuming {} from the frame size of {}x{}",
              path_, kind.color.matrix == 1 ? "BT.709" : "BT.601", info_.width, info_.height);
  }
  if (kind.range_guessed && !options_.quiet) {
    log::info("{}: the colour range is not tagged; assuming {}", path_,
              kind.color.full_range ? "full" : "limited");
  }
}

void StreamReader::tell_of_compositing() {
  if (!options_.quiet && !std::exchange(told_of_compositing_, true)) log_compositing(path_);
}

void StreamReader::tell_of_interlacing() {
  if (stream_->codecpar->codec_id == AV_CODEC_ID_PNG || std::exchange(told_of_fields_, true))
    return;
  warn(
      fmt::format("{} is interlaced: both fields are treated as one frame; deinterlace it "
                  "(ffmpeg -vf bwdif) for a better result",
                  path_));
}

void StreamReader::tell_of_pictures() {
  if (info_.interlaced) tell_of_interlacing();
  const bool is_spatial = side_data_of(*stream_, AV_PKT_DATA_SPHERICAL) != nullptr ||
                          side_data_of(*stream_, AV_PKT_DATA_STEREO3D) != nullptr ||
                          av_frame_get_side_data(picture_.get(), AV_FRAME_DATA_STEREO3D) != nullptr;
  if (is_spatial && is_pipe(path_)) {
    warn("360-degree and stereo 3D metadata are not read from a pipe; pass a file to keep them");
  }
  if (info_.has_alpha && options_.transparency == Transparency::ignore) {
    warn(fmt::format("{} has transparency, which is dropped", path_));
  }
}

}  // namespace oasis::media
