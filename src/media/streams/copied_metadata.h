#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "media/av_handles.h"
#include "oasis/media/video_writer.h"

/// Helpers that copy tags and chapters from an input to an output.
namespace oasis::media {

/// Copies all tags except those that describe how the source was encoded.
void copy_tags(const AVDictionary* source, AVDictionary** target);

/// Copies the container-level tags as `copy_tags` does; call it once `output` has its streams. Logs
/// a warning with the input's `path` if the container cannot hold some of them.
void copy_file_tags(const AVFormatContext& input, const std::string& path, AVFormatContext& output);

/// Copies the chapters, shifted so that `start` (in `AV_TIME_BASE`) becomes zero, and then cut to
/// `range` (in `range_base`).
void copy_chapters(const AVFormatContext& input, std::int64_t start,
                   const std::optional<PtsRange>& range, AVRational range_base,
                   AVFormatContext& output);

}  // namespace oasis::media
