#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "media/av_handles.h"
#include "oasis/media/video_writer.h"

/// The tags and chapters that an output takes over from its input.
namespace oasis::media {

/// Copies all tags except those that describe how the source was encoded.
void copy_tags(const AVDictionary* source, AVDictionary** target);

/// The same for the container's tags, once `output` has its streams. Warns, naming the input's
/// `path`, of tags that the container cannot hold.
void copy_file_tags(const AVFormatContext& input, const std::string& path, AVFormatContext& output);

/// Copies the chapters, shifted so that `start` (in `AV_TIME_BASE`) becomes zero, and then cut to
/// `range` (in `range_base`).
void copy_chapters(const AVFormatContext& input, std::int64_t start,
                   const std::optional<PtsRange>& range, AVRational range_base,
                   AVFormatContext& output);

}  // namespace oasis::media
