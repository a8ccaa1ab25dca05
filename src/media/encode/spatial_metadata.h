#pragma once

extern "C" {
#include <libavutil/spherical.h>
#include <libavutil/stereo3d.h>
}

#include <optional>
#include <string>
#include <vector>

#include "media/av_handles.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// Carries a video's 360-degree projection and stereo 3D packing from the source to the output.
class SpatialMetadata {
 public:
  /// Describes an ordinary 2D video, with no projection or stereo packing.
  SpatialMetadata() = default;

  /// Reads the projection and stereo packing from the container of `source` or from its first
  /// frame. Drops whichever no longer applies once the frames of `input` are filtered and upscaled
  /// to `width`.
  SpatialMetadata(const std::string& source, const VideoInfo& input, int width);

  /// Writes the projection and stereo packing to the output's video stream, as far as the container
  /// supports them. Call it after copying the source's tags and before writing the header.
  void describe(AVFormatContext& output, AVStream& stream, const AVCodec& encoder);

  /// Attaches the stereo packing to a frame, for encoders that write it into the bitstream.
  void describe(AVFrame& frame) const;

  /// Drops both the projection and the stereo packing, and records `reason` in `losses`.
  void drop_all(const std::string& reason);

  /// One warning message for each piece of metadata that was dropped.
  const std::vector<std::string>& losses() const { return losses_; }

 private:
  void drop_invalidated(const VideoInfo& input, const AVCodecParameters& stored);
  void drop_projection(const std::string& reason);
  void drop_stereo(const std::string& reason);

  std::optional<AVSphericalMapping> projection_;
  std::optional<AVStereo3D> stereo_;
  std::vector<std::string> losses_;
};

}  // namespace oasis::media
