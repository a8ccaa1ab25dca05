#pragma once

#include <functional>

#include "media/av_handles.h"

namespace oasis::media {

/// Tests whether a container supports the stream that `add_stream` creates, by muxing a header and
/// `packet`, if given, into memory. `avformat_query_codec` is not enough: it ignores sample rates
/// and the muxer's own checks.
bool muxer_takes(const AVOutputFormat& format,
                 const std::function<void(AVFormatContext&)>& add_stream,
                 const AVPacket* packet = nullptr);

bool is_mp4_family(const AVOutputFormat& format);

}  // namespace oasis::media
