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

/// Whether `WriterOptions::crf` affects a codec that `output_codec` has returned.
bool has_crf(const std::string& codec);

/// The `NativeSink::layout` of the writer that `VideoWriter::create` returns for these arguments.
std::optional<YuvLayout> output_yuv_layout(const std::filesystem::path& path,
                                           const WriterOptions& options, const VideoInfo& input,
                                           int width, int height);

/// The NVENC codec of the same format as `options.codec`, if it opens on this machine and can write
/// this output; else empty.
std::string nvenc_alternative(const std::filesystem::path& path, const WriterOptions& options,
                              const VideoInfo& input, int width, int height);

/// Whether the container that `path` names supports `codec`. Also true for an unknown or
/// unavailable codec, which the writer reports.
bool container_holds(const std::filesystem::path& path, const std::string& codec);

}  // namespace oasis::media
