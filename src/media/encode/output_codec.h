#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "media/yuv_image.h"
#include "oasis/media/video_writer.h"

// Queries about the choices that a `VideoWriter` would make, without creating one.
namespace oasis::media {

/// The codec that `VideoWriter::create` chooses for these arguments. Throws `Error` (`usage`) for a
/// codec, quality or encoder option that it would refuse.
std::string output_codec(const std::filesystem::path& path, const WriterOptions& options,
                         const VideoInfo& input, int width, int height);

/// The `NativeSink::layout` of that writer.
std::optional<YuvLayout> output_yuv_layout(const std::filesystem::path& path,
                                           const WriterOptions& options, const VideoInfo& input,
                                           int width, int height);

/// The NVENC codec of the same format as `options.codec`, if it opens on this machine and can write
/// this output; else empty.
std::string nvenc_alternative(const std::filesystem::path& path, const WriterOptions& options,
                              const VideoInfo& input, int width, int height);

/// False if the container that `path` names cannot hold `codec`. A codec that is unknown or not
/// available counts as held: the writer reports it.
bool container_holds(const std::filesystem::path& path, const std::string& codec);

}  // namespace oasis::media
