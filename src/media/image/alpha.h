#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "media/image/alpha_kind.h"
#include "oasis/media/video_reader.h"

struct AVFrame;

namespace oasis::media {

/// The alpha plane, `[height, width]` in [0, 1]. Empty if the image is fully opaque, even if its
/// format has an alpha channel.
std::vector<float> read_alpha(const AVFrame& image);

/// Whether an alpha plane is empty, or at least 0.95 everywhere: lossy codecs store 1 inexactly.
bool is_opaque(const std::vector<float>& alpha);

/// Whether there is an alpha plane, and it is zero everywhere.
bool is_invisible(const std::vector<float>& alpha);

/// Resamples an alpha plane bicubically. Opaque and fully transparent areas stay exactly so.
std::vector<float> resize_alpha(const std::vector<float>& alpha, int width, int height,
                                int new_width, int new_height);

/// Fills transparent pixels with the surrounding colours. Files store arbitrary values there, often
/// black, which would bleed into visible edges during upscaling.
void spread_colors(Frame& image, const std::vector<float>& alpha);

/// Divides premultiplied colours by their alpha, and clamps them to 1.
void unpremultiply(Frame& image, const std::vector<float>& alpha);

/// Logs that the frames of `clip` are composited on black, and how to avoid that.
void log_compositing(const std::string& clip);

/// Applies a `Transparency` to the frames of one clip.
class ClipAlpha {
 public:
  using Planes = std::vector<std::vector<float>>;

  ClipAlpha() = default;
  /// `first` is the alpha plane of the clip's first frame. `read_later` returns those of its middle
  /// and last frames, and `scan` whether any frame has a visible pixel. They are called only if
  /// they matter, and may be null. Without `scan`, the sampled frames decide.
  ClipAlpha(Transparency transparency, const std::vector<float>& first,
            const std::function<Planes()>& read_later = {}, const std::function<bool()>& scan = {});

  bool is_ignored() const { return transparency_ == Transparency::ignore; }

  /// Whether the alpha channel is ignored because no visible pixel was found.
  bool is_unused() const { return is_unused_; }

  /// Takes a frame with its stored colours and alpha, and makes it what the reader returns. Returns
  /// whether the frame had transparent pixels that are now composited on black.
  bool apply(Frame& frame, AlphaKind kind) const;

  /// Returns the alpha plane that the reader gives an opaque frame. It is empty unless other frames
  /// are known to keep theirs, since programs take a sequence's pixel format from its first image.
  std::vector<float> of_opaque_frame(std::size_t pixels) const;

 private:
  Transparency transparency_ = Transparency::ignore;
  bool is_unused_ = false;
  bool in_all_frames_ = false;
};

}  // namespace oasis::media
