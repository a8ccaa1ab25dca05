#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "media/image/alpha_kind.h"
#include "media/image/photo_writer.h"
#include "oasis/media/frame.h"
#include "oasis/media/video_info.h"

namespace oasis::media {

/// An image as a frame and what it was stored as.
struct Image {
  Frame frame;        ///< with the stored colours and alpha
  int bit_depth = 8;  ///< 8 or 16
  bool gray = false;
  bool has_alpha = false;  ///< whether `frame.alpha` is filled in
  AlphaKind alpha_kind = AlphaKind::straight;
};

/// Reads PNG, JPEG, TIFF, BMP, WebP, ..., 8 or 16 bits, exact and upright. Throws `Error`
/// (`unreadable_input`).
Image read_image(const std::filesystem::path& path);

/// Reads an image as a clip of one frame with `Transparency::on_black`.
Frame read_on_black(const std::filesystem::path& path);

/// Writes an RGB or RGBA PNG of 8 or 16 bits; values are clamped to [0, 1] and rounded. An existing
/// file is replaced. HDR is marked as such by `color`. `icc` is a profile to embed; with a
/// grayscale one the image is grayscale. Throws `Error` (`failed`).
void write_png(const std::filesystem::path& path, const Frame& frame, int bit_depth = 8,
               const ColorInfo& color = {}, const std::string& icc = {});

/// The same as JPEG, with colour for every pixel.
void write_jpeg(const std::filesystem::path& path, const Frame& frame, int quality,
                const std::string& icc = {});

/// The format of `write_png`, without a size.
PhotoFormat png_format(int bit_depth, const ColorInfo& color, const std::string& icc = {});

/// Quantises a frame, and returns the slow part of writing it as a function that owns its data and
/// may run on any thread. The frame sets the size and the channels of `format`.
std::function<void()> prepare_image(const std::filesystem::path& path, const Frame& frame,
                                    PhotoFormat format);

/// What `--crf` means for JPEG, smaller being better there; -1: the default.
int jpeg_quality(int crf);

}  // namespace oasis::media
