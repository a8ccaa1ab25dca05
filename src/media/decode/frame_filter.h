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

/// FFmpeg's filters, between the decoder and who takes its pictures.
class FrameFilter {
 public:
  /// Of the pictures that come in.
  struct Source {
    AVRational time_base;
    AVRational frame_rate;
    AVRational sample_aspect;
    int threads = 1;
  };

  /// `filters`: as the ffmpeg program takes them after `-vf`.
  FrameFilter(std::string filters, const Source& source);

  /// Takes a decoded picture and leaves it empty; null after the last one. Throws `Error` (`usage`)
  /// when FFmpeg refuses the filters.
  void push(AVFrame* picture);

  /// The next filtered picture; false when there is none before another `push`.
  bool pull(AVFrame& picture);

  /// Forgets the pictures that were pushed.
  void restart();

  // Of filtered pictures; known once the first one was pushed.
  AVRational time_base() const { return time_base_; }
  AVRational frame_rate() const { return frame_rate_; }
  AVRational sample_aspect() const { return sample_aspect_; }

 private:
  void build(const AVFrame& picture);
  /// Hands a picture to the graph, or null for the end. Throws `Error`.
  void feed(AVFrame* picture);
  /// The next picture out of `graph_`.
  bool receive(AVFrame& picture);
  void take_captions(AVFrame& picture);
  void give_captions(AVFrame& picture);

  std::string filters_;
  Source source_;
  std::unique_ptr<AVFilterGraph, FreeAt<avfilter_graph_free>> graph_;
  AVFilterContext* in_ = nullptr;
  AVFilterContext* out_ = nullptr;
  /// Format, size and colours of the pictures that `graph_` takes.
  std::tuple<int, int, int, AVColorSpace, AVColorRange> kind_;
  std::deque<FrameHandle> earlier_;     ///< pictures of the graph before
  std::vector<std::uint8_t> captions_;  ///< closed captions that no filtered picture has yet
  AVRational time_base_{0, 1}, frame_rate_{0, 1}, sample_aspect_{0, 1};
};

}  // namespace oasis::media
