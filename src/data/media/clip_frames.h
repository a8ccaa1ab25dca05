#pragma once

#include <cstdint>
#include <opencv2/core.hpp>

#include "data/clip_index.h"
#include "data/media/open_videos.h"
#include "degrade/frames.h"
#include "degrade/pipeline.h"

namespace oasis::data {

/// A part of a planar frame as an interleaved picture: CV_32FC3 RGB on the scale 0..255, not
/// rounded.
cv::Mat cut_picture(const media::Frame& frame, const cv::Rect& part);

/// Frames first .. first + count - 1 of a video, cut to `block`; the last frame is repeated where
/// the video is shorter. As `cut_picture`. Throws `oasis::Error` (unreadable_input).
/// With an `interval` of k, the `count` frames are first, first + k and so on.
degrade::Frames read_block(OpenVideos& videos, const Clip& clip, std::int64_t first,
                           std::int64_t count, const cv::Rect& block, std::int64_t interval = 1);

/// A camera that glides over a photo: numbers in [0, 1) choose direction, speed and zoom.
struct CameraPath {
  double angle = 0;   ///< of the motion
  double speed = 0;   ///< 0 still, 1 the fastest, 4 pixels a frame
  double zoom = 0.5;  ///< 0.5 none, 0 and 1 half a percent a frame in and out
};

/// As `read_block` for a photo seen by a moving camera; never smaller than the photo's own pixels.
degrade::Frames glide_over(const Clip& photo, std::int64_t count, const cv::Rect& block,
                           const CameraPath& path);

/// A frame of either kind (degrade/frames.h), smaller by `scale`, CV_8UC3: LQ without a pipeline,
/// by antialiased bicubic (a = -0.5), as torch's interpolate has it.
cv::Mat downscale(const cv::Mat& frame, int scale);

/// As `read_block`, of both clips of a pair; `block` is in pixels of LQ. An LQ clip of the size of
/// HQ is downscaled as by `oasis-eval --dataset`. A pair of photos is held still.
degrade::DegradedClip read_pair(OpenVideos& videos, const Clip& clip, std::int64_t first,
                                std::int64_t count, const cv::Rect& block, int scale,
                                std::int64_t interval = 1);

}  // namespace oasis::data
