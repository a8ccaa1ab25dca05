#pragma once

#include <string>

#include "media/av_handles.h"
#include "media/image/photo_writer.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// Matrix of Dolby Vision without a plain frame in it (profile 5): IPT, as H.273 numbers it.
inline constexpr int kDolbyMatrix = 15;

/// What a decoded frame states beside its colour tags: the screen it was graded on, light levels,
/// data for each scene.
void read_hdr_metadata(const AVFrame& frame, ColorInfo& color);

/// Whether Dolby Vision's data says that the frame is no ordinary Y'CbCr.
bool has_dolby_colors(const AVFrame& frame);

/// States screen and light levels in the container.
void write_hdr_metadata(const ColorInfo& color, AVStream& stream);

/// States them and the colours in a PNG file (https://www.w3.org/TR/png-3/); nothing of what is no
/// HDR.
void write_hdr_metadata(const ColorInfo& color, PngChunks& chunks);

/// The same for the bitstream: options of x264 or x265, whose names for the two are given, each
/// after a colon; empty if there is nothing.
std::string encoder_metadata(const ColorInfo& color, const char* screen, const char* light);

}  // namespace oasis::media
