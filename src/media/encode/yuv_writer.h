#pragma once

#include <optional>

#include "media/yuv_image.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// A writer that also takes frames in its own pixel format.
class YuvWriter : public VideoWriter {
 public:
  /// The layout that `write_yuv` expects, or nullopt if `YuvLayout` cannot describe the output
  /// format.
  virtual std::optional<YuvLayout> yuv_layout() const = 0;

  /// Like `write`, but takes the pixels from `image`, a `packed_image`, instead of the frame's RGB.
  /// An encoder reads `image` without copying it, and may keep a reference to it after the call.
  virtual void write_yuv(const Frame& frame, const YuvImage& image) = 0;
};

}  // namespace oasis::media
