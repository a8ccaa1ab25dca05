#pragma once

#include <optional>

#include "media/yuv_image.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// A writer that also takes frames in its own pixel format.
class YuvWriter : public VideoWriter {
 public:
  /// What `write_yuv` takes; none: the output has another format.
  virtual std::optional<YuvLayout> yuv_layout() const = 0;

  /// As `write`, with a `packed_image` in the place of the frame's RGB. An encoder reads it in
  /// place, and may share its ownership for a while.
  virtual void write_yuv(const Frame& frame, const YuvImage& image) = 0;
};

}  // namespace oasis::media
