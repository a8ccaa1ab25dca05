#pragma once

#include <string>

#include "media/encode/codec_choice.h"

namespace oasis::media {

/// Parses `WriterOptions::encoder_options`, `name=value:name=value`. Throws `Error` (`usage`) for a
/// syntax error, and for a name or value that the encoder does not know.
EncoderOptions parse_encoder_options(const std::string& text, const AVCodec& encoder);

/// Configures an encoder before it is opened: threads, quality and codec-specific defaults, then
/// the user's options.
void set_encoder_options(AVCodecContext& encoder, const CodecChoice& choice);

}  // namespace oasis::media
