#pragma once

#include <string>

#include "media/av_handles.h"
#include "media/image/photo_writer.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// The H.273 matrix code (IPT) of Dolby Vision profile 5, which has no compatible base layer.
inline constexpr int kDolbyMatrix = 15;

/// Reads a decoded frame's HDR metadata: mastering display, content light levels and dynamic
/// metadata.
void read_hdr_metadata(const AVFrame& frame, ColorInfo& color);

/// Whether Dolby Vision metadata says that the frame is not standard Y'CbCr.
bool has_dolby_colors(const AVFrame& frame);

/// Writes the mastering display and content light levels to the container.
void write_hdr_metadata(const ColorInfo& color, AVStream& stream);

/// Writes the mastering display, content light levels and colour tags as PNG chunks
/// (https://www.w3.org/TR/png-3/). Does nothing for SDR.
void write_hdr_metadata(const ColorInfo& color, PngChunks& chunks);

/// Formats the mastering display and content light levels as x264 or x265 parameters, each preceded
/// by a colon; empty if there are none. `screen` and `light` are the encoder's names for the two
/// parameters.
std::string encoder_metadata(const ColorInfo& color, const char* screen, const char* light);

}  // namespace oasis::media
