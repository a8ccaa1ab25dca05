#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/media/video_info.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// The timing of an output's video stream relative to its source, found by comparing their frames.
struct VideoTimes {
  double source_start = 0;        ///< of the first frame, in seconds on the source's clock
  double result_start = 0;        ///< the same on the result's clock
  double length = 0;              ///< seconds from there to the end of the source's last frame
  std::optional<PtsRange> range;  ///< that the result covers of the source; none: all
};

/// How a result, apart from its frames, differs from what its container can hold of its source,
/// for example "it has 1 of 2 audio streams"; empty if it does not. Checks the number of streams,
/// the stated duration, that the audio decodes, and where it starts and ends relative to the video.
/// Decodes all audio of both files. `video` describes the stream of the source that was upscaled.
std::string compare_streams(const std::filesystem::path& source,
                            const std::filesystem::path& result, const VideoInfo& video,
                            const VideoTimes& times);

}  // namespace oasis::media
