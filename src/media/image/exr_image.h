#pragma once

#include <filesystem>
#include <string>

#include "media/encode/codec_choice.h"
#include "oasis/media/frame.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// Writes OpenEXR images in linear light, as compositing programs expect: 1.0 is SDR white, or 100
/// cd/m2 for HDR, in the source's primaries. Samples are half floats unless the encoder options say
/// otherwise.
class ExrImages {
 public:
  /// Throws `Error` (`usage`) if FFmpeg has no EXR encoder, or the encoder rejects an option.
  explicit ExrImages(const WriterOptions& options);

  /// Writes the file atomically. `color` describes the frame. Throws `Error` (`failed`).
  /// `trailer` is appended to the file, where readers ignore it.
  void write(const std::filesystem::path& path, const Frame& frame, const ColorInfo& color,
             Rational sample_aspect, const std::string& trailer) const;

 private:
  CodecChoice choice_;
};

}  // namespace oasis::media
