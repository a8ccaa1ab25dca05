#pragma once

#include <functional>
#include <optional>

#include "media/yuv_image.h"
#include "oasis/media/frame_range.h"

/// A frame in the decoder's or encoder's own YUV format if `YuvImage` supports it, else in RGB.
namespace oasis::media {

struct NativeFrame {
  Frame frame;  ///< if `yuv` is set, only the timestamps and captions of `frame` are valid
  std::optional<YuvImage> yuv = {};
};

/// Fills in the next frame; false at the end. The format may change from frame to frame.
using NativeSource = std::function<bool(NativeFrame&)>;

struct NativeSink {
  /// The layout of the `packed_image` that `write` takes, or nullopt if it takes RGB.
  std::optional<YuvLayout> layout;
  std::function<void(const NativeFrame&)> write;
};

/// Returns a source of the frames of `range`, which reads from `reader`. Both must outlive the
/// source, and nothing else may read from them any more.
NativeSource native_source(VideoReader& reader, RangedReader& range);

/// Returns a sink that writes to `writer`, which must outlive the sink.
NativeSink native_sink(VideoWriter& writer);

/// Adapters for functions on RGB frames.
NativeSource rgb_source(std::function<bool(Frame&)> next);
NativeSink rgb_sink(std::function<void(const Frame&)> write);

}  // namespace oasis::media
