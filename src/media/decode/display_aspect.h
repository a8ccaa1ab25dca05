#pragma once

extern "C" {
#include <libavutil/rational.h>
}

#include <string>

// Helpers for the display aspect ratio: the shape of a frame on screen, not that of its pixels.
namespace oasis::media {

/// Returns the display aspect ratio of a frame. An unknown `sample_aspect` means square pixels.
AVRational display_aspect_of(AVRational sample_aspect, int width, int height);

/// The sample aspect ratio with which a frame of this size has `display_aspect`.
AVRational sample_aspect_for(AVRational display_aspect, int width, int height);

/// Whether two display aspect ratios are within 3%, which covers frames 704 and 720 pixels wide.
bool is_same_aspect(AVRational a, AVRational b);

/// Formats an aspect ratio as "16:9", or as "2.39:1" if its denominator is large.
std::string aspect_text(AVRational aspect);

}  // namespace oasis::media
