#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "oasis/media/frame.h"

/// Thumbnails of frames, and a similarity measure that is robust to size, colour and sharpness.
namespace oasis::data {

struct Thumbnail {
  static constexpr int kSide = 24;

  std::int32_t width = 0;  ///< the width of the source frame; 0 if the clip has no such frame
  std::int32_t height = 0;
  float contrast = 0;  ///< RMS of the coarse structure, in 8-bit code values
  float detail = 0;    ///< deviation of the finest detail and noise, in 8-bit code values
  /// Gray values, stretched to 0..255.
  std::array<std::uint8_t, std::size_t{kSide}* kSide> cells = {};

  /// False for a blank frame, and for one that holds only noise.
  bool has_features() const;
  /// Whether the contrast is so low that heavy degradations can hide the frame's structure.
  bool is_faint() const;

  friend bool operator==(const Thumbnail&, const Thumbnail&) = default;
};

Thumbnail make_thumbnail(const media::Frame& frame);

struct Likeness {
  int frames = 0;     ///< the number of frames compared; if 0, the other fields are meaningless
  double mean = 0;    ///< the mean correlation of the frames, each at its best small shift
  double least = 1;   ///< the lowest correlation of any frame
  double motion = 0;  ///< the calmer clip's change over time, relative to its contrast
  double step = 0;    ///< the correlation between the two clips' changes over time
  int side = 0;       ///< the shortest side of the two clips' frames, in pixels
};

/// Compares frame i of `first` with frame i of `second`, which may be its degraded copy. Black
/// bars that both have are ignored.
Likeness compare_thumbnails(std::span<const Thumbnail> first, std::span<const Thumbnail> second);

/// An 8x8 summary of a thumbnail. Comparing two rules out most unrelated frames in a few
/// nanoseconds.
using Sketch = std::array<std::int8_t, 64>;
Sketch make_sketch(const Thumbnail& thumbnail);
double correlate_sketches(const Sketch& first, const Sketch& second);

}  // namespace oasis::data
