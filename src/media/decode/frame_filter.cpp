#include "media/decode/frame_filter.h"

extern "C" {
#include <libavfilter/buffersink.h>
#include <libavfilter/buffersrc.h>
#include <libavutil/pixdesc.h>
}

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <new>
#include <regex>
#include <sstream>
#include <utility>

#include "media/av_versions.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Allocates a labelled input or output of a filter graph for `avfilter_graph_parse_ptr`.
AVFilterInOut* new_end(const char* label, AVFilterContext* filter) {
  AVFilterInOut* end = avfilter_inout_alloc();
  if (end == nullptr) throw std::bad_alloc();
  end->name = av_strdup(label);
  end->filter_ctx = filter;
  return end;
}

AVFilterContext* new_filter(AVFilterGraph& graph, const char* name) {
  AVFilterContext* filter = avfilter_graph_alloc_filter(&graph, avfilter_get_by_name(name), name);
  if (filter == nullptr) throw std::bad_alloc();
  return filter;
}

void describe_pictures(AVFilterContext& buffer, const AVFrame& frame,
                       const FrameFilter::Source& source) {
  const std::unique_ptr<AVBufferSrcParameters, decltype(&av_free)> parameters(
      av_buffersrc_parameters_alloc(), av_free);
  if (!parameters) throw std::bad_alloc();
  parameters->format = frame.format;
  parameters->width = frame.width;
  parameters->height = frame.height;
  parameters->time_base = source.time_base;
  parameters->frame_rate = source.frame_rate;
  parameters->sample_aspect_ratio = source.sample_aspect;
#if LIBAVFILTER_VERSION_INT >= AV_VERSION_INT(9, 16, 100)
  parameters->color_space = frame.colorspace;
  parameters->color_range = frame.color_range;
#endif
  av_buffersrc_parameters_set(&buffer, parameters.get());
}

}  // namespace

std::string prepend_filters(const std::string& first, std::string filters) {
  if (first.empty() || filters.empty()) return first + filters;
  const std::string start = "[in]";
  const std::size_t named = filters.find(start);
  if (named == std::string::npos) return first + "," + filters;
  return start + first + "[upright];" + filters.replace(named, start.size(), "[upright]");
}

bool has_opaque_format(const std::string& filters) {
  static const std::regex format(
      R"((?:^|[,;\]])\s*format(?:@\w+)?=\s*(?:[^,;\[]*pix_fmts=)?'?([\w|]+))");
  for (std::sregex_iterator found(filters.begin(), filters.end(), format), end; found != end;
       ++found) {
    std::istringstream names(found->str(1));
    bool opaque = true;
    for (std::string name; std::getline(names, name, '|');) {
      const AVPixFmtDescriptor* descriptor = av_pix_fmt_desc_get(av_get_pix_fmt(name.c_str()));
      opaque &= descriptor != nullptr && (descriptor->flags & AV_PIX_FMT_FLAG_ALPHA) == 0;
    }
    if (opaque) return true;
  }
  return false;
}

FrameFilter::FrameFilter(std::string filters, const Source& source)
    : filters_(std::move(filters)), source_(source) {
  route_av_log();
}

void FrameFilter::build(const AVFrame& frame) {
  graph_.reset(avfilter_graph_alloc());
  if (!graph_) throw std::bad_alloc();
  graph_->nb_threads = source_.threads;
  take_av_message();  // discards any earlier, unrelated FFmpeg message
  in_ = new_filter(*graph_, "buffer");
  out_ = new_filter(*graph_, "buffersink");
  describe_pictures(*in_, frame, source_);
  int error = avfilter_init_str(in_, nullptr);
  if (error >= 0) error = avfilter_init_str(out_, nullptr);
  AVFilterInOut* inputs = new_end("out", out_);
  AVFilterInOut* outputs = new_end("in", in_);
  if (error >= 0) {
    error = avfilter_graph_parse_ptr(graph_.get(), filters_.c_str(), &inputs, &outputs, nullptr);
  }
  const bool open_end = inputs != nullptr || outputs != nullptr;
  avfilter_inout_free(&inputs);
  avfilter_inout_free(&outputs);
  if (error >= 0 && open_end) error = AVERROR(EINVAL);
  if (error >= 0) error = avfilter_graph_config(graph_.get(), nullptr);
  if (error < 0) {
    graph_.reset();
    throw Error(
        ExitCode::usage,
        fmt::format(
            "FFmpeg rejects the filters \"{}\": {}; \"ffmpeg -filters\" lists the available ones",
            filters_, take_av_message().value_or(av_message(error))));
  }
  if (time_base_.num == 0) {
    time_base_ = av_buffersink_get_time_base(out_);
    frame_rate_ = av_buffersink_get_frame_rate(out_);
    sample_aspect_ = av_buffersink_get_sample_aspect_ratio(out_);
  }
}

void FrameFilter::feed(AVFrame* frame) {
  const int error =
      frame != nullptr ? av_buffersrc_add_frame(in_, frame) : av_buffersrc_close(in_, end_, 0);
  if (error < 0 && error != AVERROR_EOF) {
    throw Error(fmt::format("a filter failed: {}", av_message(error)));
  }
}

void FrameFilter::push(AVFrame* frame) {
  if (frame == nullptr) {
    if (graph_) feed(nullptr);
    return;
  }
  const std::tuple kind(frame->format, frame->width, frame->height, frame->colorspace,
                        frame->color_range);
  if (graph_ && kind != kind_) {
    feed(nullptr);
    for (FrameHandle last = new_frame(); receive(*last); last = new_frame()) {
      earlier_.push_back(std::move(last));
    }
    graph_.reset();
  }
  if (!graph_) build(*frame);
  kind_ = kind;
  take_captions(*frame);
  const bool is_timed = frame->best_effort_timestamp != AV_NOPTS_VALUE;
  frame->pts = is_timed ? frame->best_effort_timestamp : end_;
  std::int64_t duration = duration_of(*frame);
  if (duration <= 0 && source_.frame_rate.num > 0) {
    duration = av_rescale_q(1, av_inv_q(source_.frame_rate), source_.time_base);
  }
  end_ = av_sat_add64(frame->pts, std::max<std::int64_t>(duration, 1));
  feed(frame);
}

bool FrameFilter::pull(AVFrame& frame) {
  if (earlier_.empty()) return graph_ && receive(frame);
  av_frame_move_ref(&frame, earlier_.front().get());
  earlier_.pop_front();
  return true;
}

bool FrameFilter::receive(AVFrame& frame) {
  av_frame_unref(&frame);
  const int error = av_buffersink_get_frame(out_, &frame);
  if (error == AVERROR(EAGAIN) || error == AVERROR_EOF) return false;
  if (error < 0) throw Error(fmt::format("a filter failed: {}", av_message(error)));
  if (frame.pts != AV_NOPTS_VALUE) {
    frame.pts = av_rescale_q(frame.pts, av_buffersink_get_time_base(out_), time_base_);
  }
  frame.best_effort_timestamp = frame.pts;
  // FFmpeg 5's filters keep the input frame's duration, which is wrong if they change the timing.
  const bool same_times = av_cmp_q(time_base_, source_.time_base) == 0 &&
                          av_cmp_q(frame_rate_, source_.frame_rate) == 0;
  if (!same_times) set_duration(frame, 0);
  give_captions(frame);
  return true;
}

AVPixelFormat FrameFilter::format() const {
  return static_cast<AVPixelFormat>(av_buffersink_get_format(out_));
}

void FrameFilter::restart() {
  graph_.reset();
  earlier_.clear();
  captions_.clear();
}

void FrameFilter::take_captions(AVFrame& frame) {
  const AVFrameSideData* data = av_frame_get_side_data(&frame, AV_FRAME_DATA_A53_CC);
  if (data == nullptr) return;
  captions_.insert(captions_.end(), data->data, data->data + data->size);
  av_frame_remove_side_data(&frame, AV_FRAME_DATA_A53_CC);
}

void FrameFilter::give_captions(AVFrame& frame) {
  // CTA-708 sends 600 groups of three bytes a second, whatever the frame rate.
  constexpr std::size_t kGroup = 3;
  constexpr double kGroupsPerSecond = 600;
  std::size_t share = captions_.size();
  if (frame_rate_.num > 0) {
    const double groups = std::ceil(kGroupsPerSecond / av_q2d(frame_rate_));
    share = std::min(share, kGroup * static_cast<std::size_t>(groups));
  }
  if (share == 0) return;
  AVFrameSideData* data = av_frame_new_side_data(&frame, AV_FRAME_DATA_A53_CC, share);
  if (data == nullptr) throw std::bad_alloc();
  const auto end = captions_.begin() + static_cast<std::ptrdiff_t>(share);
  std::copy(captions_.begin(), end, data->data);
  captions_.erase(captions_.begin(), end);
}

}  // namespace oasis::media
