#pragma once

extern "C" {
#include <libavutil/rational.h>
}

#include <string>

// The shape of a frame on screen, as opposed to that of its pixels.
namespace oasis::media {

/// Pixels of unknown `sample_aspect` are square.
AVRational display_aspect_of(AVRational sample_aspect, int width, int height);

/// The sample aspect ratio with which a frame of this size has `display_aspect`.
AVRational sample_aspect_for(AVRational display_aspect, int width, int height);

/// Whether two display aspect ratios differ by no more than 704 and 720 pixels a line do.
bool is_same_aspect(AVRational a, AVRational b);

/// "16:9", or "2.39:1" where the ratio has no small terms.
std::string aspect_text(AVRational aspect);

}  // namespace oasis::media
