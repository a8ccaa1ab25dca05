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

  /// `filters`: as the ffmpeg program takes them after `-vf`.
  FrameFilter(std::string filters, const Source& source);

  /// Takes a decoded frame and leaves it empty; null after the last one. Throws `Error` (`usage`)
  /// when FFmpeg refuses the filters.
  void push(AVFrame* frame);

  /// The next filtered frame; false when there is none before another `push`.
  bool pull(AVFrame& frame);

  /// Forgets the frames that were pushed.
  void restart();

  // Of filtered frames; known once the first one was pushed.
  AVRational time_base() const { return time_base_; }
  AVRational frame_rate() const { return frame_rate_; }
  AVRational sample_aspect() const { return sample_aspect_; }

 private:
  void build(const AVFrame& frame);
  /// Hands a frame to the graph, or null for the end. Throws `Error`.
  void feed(AVFrame* frame);
  /// The next frame out of `graph_`.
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
  std::deque<FrameHandle> earlier_;     ///< frames of the graph before
  std::vector<std::uint8_t> captions_;  ///< closed captions that no filtered frame has yet
  AVRational time_base_{0, 1}, frame_rate_{0, 1}, sample_aspect_{0, 1};
};

}  // namespace oasis::media
