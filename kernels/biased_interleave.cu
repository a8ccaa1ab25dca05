#include "kernels/biased_interleave.h"

#include <device_intrinsics.h>

#include "kernels/narrow_rows.h"

namespace oasis::kernels {
namespace {

/// Returns the index of an output pixel among the phases of all input pixels.
OASIS_DEVICE std::int64_t interleave_source(const InterleaveShape& shape, std::int64_t pixel) {
  if (shape.along_time) {
    const std::int64_t pixels = shape.rows * shape.cols, frame = pixel / pixels;
    return 2 * (frame / 2 * pixels + pixel % pixels) + frame % 2;
  }
  const std::int64_t line = pixel / (2 * shape.cols), x = pixel % (2 * shape.cols);
  const std::int64_t frame = line / (2 * shape.rows), y = line % (2 * shape.rows);
  const std::int64_t source_line = frame * (shape.rows + 1) + (y + 1) / 2;
  return 4 * (source_line * (shape.cols + 1) + (x + 1) / 2) + 2 * (y % 2) + x % 2;
}

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void biased_interleave_kernel(const T* phases, const T* bias, InterleaveShape shape,
                              std::int64_t pixels, int log2_lanes, T* out) {
  const std::int64_t pixel = narrow_row(log2_lanes);
  if (pixel >= pixels) return;
  const std::int64_t source = interleave_source(shape, pixel);
  const std::int64_t phase = source & (shape.along_time ? 1 : 3);
  // The loads have no branch, so they all start at once. A lane without a chunk reads the first.
  float values[kNarrowRowItems][8];
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    load_floats(phases + source * shape.channels + (channel < shape.channels ? channel : 0),
                values[item]);
  }
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const int channel = narrow_row_channel(item, log2_lanes);
    if (channel >= shape.channels) continue;
    float biases[8];
    load_floats(bias + phase * shape.channels + channel, biases);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) values[item][i] += biases[i];
    store_floats(out + pixel * shape.channels + channel, values[item]);
  }
}

}  // namespace

void biased_interleave(Element element, const void* phases, const void* bias,
                       const InterleaveShape& shape, void* out, Stream stream) {
  const std::int64_t pixels = (shape.along_time ? 2 : 4) * shape.frames * shape.rows * shape.cols;
  const bool aligned = aligned_16(phases) && aligned_16(bias) && aligned_16(out);
  const auto grid = narrow_row_launch("biased_interleave", pixels, shape.channels, aligned);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("biased_interleave", {grid.blocks}, kNarrowRowThreads, 0, stream,
           biased_interleave_kernel<T>, static_cast<const T*>(phases), static_cast<const T*>(bias),
           shape, pixels, grid.log2_lanes, static_cast<T*>(out));
  });
}

}  // namespace oasis::kernels
