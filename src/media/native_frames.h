#pragma once

#include <functional>
#include <optional>

#include "media/yuv_image.h"
#include "oasis/media/frame_range.h"

/// Frames in the format of the decoder or encoder where that is a `YuvImage`, and otherwise in RGB.
namespace oasis::media {

struct NativeFrame {
  Frame frame;  ///< with `yuv`, only its timestamps and captions count
  std::optional<YuvImage> yuv = {};
};

/// Fills in the next frame; false at the end. The format may change from frame to frame.
using NativeSource = std::function<bool(NativeFrame&)>;

struct NativeSink {
  std::optional<YuvLayout> layout;  ///< of the `packed_image` that `write` takes; none: RGB
  std::function<void(const NativeFrame&)> write;
};

/// The frames of `range`, which reads from `reader`. Both must outlive the result, and nothing else
/// may read from them any more.
NativeSource native_source(VideoReader& reader, RangedReader& range);

/// Writes to `writer`, which must outlive the result.
NativeSink native_sink(VideoWriter& writer);

/// Adapters for functions on RGB frames.
NativeSource rgb_source(std::function<bool(Frame&)> next);
NativeSink rgb_sink(std::function<void(const Frame&)> write);

}  // namespace oasis::media
