#pragma once

#include <string>
#include <utility>
#include <vector>

#include "media/av_handles.h"
#include "oasis/media/video_info.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// Options of an encoder by FFmpeg's names, in the order in which they are set.
using EncoderOptions = std::vector<std::pair<std::string, std::string>>;

/// An encoder and what it is given.
struct CodecChoice {
  std::string name;  ///< as in `WriterOptions::codec`
  const AVCodec* encoder = nullptr;
  AVPixelFormat pixel_format = AV_PIX_FMT_NONE;
  int crf = -1;     ///< -1: the codec has none
  ColorInfo color;  ///< of the output, matrix 0 for RGB formats
  int chroma_location = 0;
  EncoderOptions options;  ///< the user's
  int threads = WriterOptions().threads;
};

/// The muxer for a file name: by extension, whatever is appended to it while writing. Throws
/// `Error`
/// (`usage`) for anything but MP4, MKV, MOV and WebM.
const AVOutputFormat* container_for(const std::string& path);

/// Resolves codec, quality and options of the encoder for a source. Throws `Error` (`usage`) for an
/// unknown codec or option, or a codec that the container cannot hold.
CodecChoice choose_codec(const WriterOptions& options, const VideoInfo& input, int width,
                         int height, const AVOutputFormat& container);

/// What Y4M holds of a source: the frames of `ffv1`, except that RGB becomes 4:4:4. It has no
/// encoder, so a codec, quality or encoder option throws `Error` (`usage`).
CodecChoice choose_y4m(const WriterOptions& options, const VideoInfo& input);

/// Whether the encoder opens on this machine, which for NVENC takes a GPU and its driver.
bool encoder_opens(const CodecChoice& choice, int width, int height);

/// An empty picture with the pixel format and colour tags that the encoder takes.
FrameHandle picture_template(const CodecChoice& choice, int width, int height);

/// The checks of `choose_codec` that need no source. Without `options.codec`, encoder options only
/// have to suit one of the codecs that a source may lead to.
void check_codec(const WriterOptions& options, const AVOutputFormat& container);

}  // namespace oasis::media
