#pragma once

#include <cstdint>  // before FFmpeg, which needs its macros

extern "C" {
#include <libavfilter/avfilter.h>
}

#include <deque>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "media/av_handles.h"

namespace oasis::media {

/// A filter graph that applies the chain `first` before `filters`. Either may be empty.
std::string prepend_filters(const std::string& first, std::string filters);

/// Whether `filters` has a `format` filter that allows only pixel formats without alpha.
bool has_opaque_format(const std::string& filters);

/// An FFmpeg filter graph that is applied to decoded frames.
class FrameFilter {
 public:
  /// Properties of the input frames.
  struct Source {
    AVRational time_base;
    AVRational frame_rate;
    AVRational sample_aspect;
    int threads = 1;
  };

  /// `filters` has the syntax of ffmpeg's `-vf` option.
  FrameFilter(std::string filters, const Source& source);

  /// Takes ownership of a decoded frame's data. Pass null after the last frame to flush. Throws
  /// `Error` (`usage`) if FFmpeg rejects the filters.
  void push(AVFrame* frame);

  /// Gets the next filtered frame. Returns false if another `push` is needed first.
  bool pull(AVFrame& frame);

  /// Discards all buffered frames.
  void restart();

  // Properties of the output frames, known once the first frame has been pushed.
  AVRational time_base() const { return time_base_; }
  AVRational frame_rate() const { return frame_rate_; }
  AVRational sample_aspect() const { return sample_aspect_; }
  AVPixelFormat format() const;

 private:
  void build(const AVFrame& frame);
  /// Hands a frame to the graph, or null for the end. Throws `Error`.
  void feed(AVFrame* frame);
  /// Gets the next frame from `graph_`. Returns false if none is ready.
  bool receive(AVFrame& frame);
  void take_captions(AVFrame& frame);
  void give_captions(AVFrame& frame);

  std::string filters_;
  Source source_;
  std::unique_ptr<AVFilterGraph, FreeAt<avfilter_graph_free>> graph_;
  AVFilterContext* in_ = nullptr;
  AVFilterContext* out_ = nullptr;
  /// Format, size and colours of the frames that `graph_` takes.
  std::tuple<int, int, int, AVColorSpace, AVColorRange> kind_;
  /// When the latest input frame ends. Filters such as `fps` need it to output their last frames.
  std::int64_t end_ = 0;
  /// Frames flushed from the previous graph when the input format changed.
  std::deque<FrameHandle> earlier_;
  std::vector<std::uint8_t> captions_;  ///< closed captions not yet attached to an output frame
  AVRational time_base_{0, 1}, frame_rate_{0, 1}, sample_aspect_{0, 1};
};

}  // namespace oasis::media
