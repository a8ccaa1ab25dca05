#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/media/video_info.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// The timing of an output's video stream relative to its source, found by comparing their frames.
struct VideoTimes {
  double source_start = 0;  ///< the time of the first frame, in seconds on the source's clock
  double result_start = 0;  ///< the time of the first frame, in seconds on the output's clock
  double length = 0;        ///< seconds from the first frame to the end of the source's last frame
  /// The part of the source that the output covers, or nullopt for all of it.
  std::optional<PtsRange> range;
};

/// Checks an output's streams against what its container can hold of the source, without comparing
/// frames. Returns the first difference, such as "it has 1 of 2 audio streams", or an empty string.
/// Checks the number of streams, the stated duration, that the audio decodes, and where it starts
/// and ends relative to the video. Decodes all audio of both files. `video` describes the source
/// stream that was upscaled.
std::string compare_streams(const std::filesystem::path& source,
                            const std::filesystem::path& result, const VideoInfo& video,
                            const VideoTimes& times);

}  // namespace oasis::media
