#pragma once

#include "media/av_handles.h"

/// Creates the output streams for stream copy (no re-encoding).
namespace oasis::media {

/// Gives `target`, a stream of `output`, the codec parameters and the time base of `source`.
void describe_copy(const AVStream& source, AVStream& target, AVFormatContext& output);

/// Adds a stream for cover art, in the form in which the container stores it.
AVStream* add_cover(const AVStream& source, AVFormatContext& output);

}  // namespace oasis::media
