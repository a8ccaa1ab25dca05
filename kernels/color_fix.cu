#include "kernels/color_fix.h"

#include <device_intrinsics.h>

#include "kernels/row_blocks.h"

namespace oasis::kernels {
namespace {

/// Returns the offset of row `y` in the plane that this thread block processes.
OASIS_DEVICE std::int64_t plane_row(int y, int height, int width) {
  return (static_cast<std::int64_t>(block_index().y) * height + y) * width;
}

OASIS_KERNEL(kRowBlockThreads)
void cell_errors_kernel(const float* cells, const float* pixels, CellShape shape, float* out) {
  const RowBlockPixel at = row_block_pixel(shape.width);
  if (at.x >= shape.width) return;
  const int scale = shape.scale, left = scale * at.x;
  float sum = 0.0f;
  for (int y = scale * at.y; y < scale * (at.y + 1); ++y) {
    const float* row = pixels + plane_row(y, scale * shape.height, scale * shape.width) + left;
    for (int x = 0; x < scale; ++x) sum += unit_clamped(row[x]);
  }
  const std::int64_t cell = plane_row(at.y, shape.height, shape.width) + at.x;
  out[cell] = cells[cell] - sum / static_cast<float>(scale * scale);
}

OASIS_KERNEL(kRowBlockThreads)
void binomial_blur_kernel(const float* in, int height, int width, int reach, float* out) {
  const RowBlockPixel at = row_block_pixel(width);
  if (at.x >= width) return;
  const int left = edge_clamped(at.x - reach, width), right = edge_clamped(at.x + reach, width);
  float rows[3];
  OASIS_UNROLL for (int i = 0; i < 3; ++i) {
    const float* row = in + plane_row(edge_clamped(at.y + (i - 1) * reach, height), height, width);
    rows[i] = binomial_of(row[left], row[at.x], row[right]);
  }
  out[plane_row(at.y, height, width) + at.x] = binomial_of(rows[0], rows[1], rows[2]);
}

OASIS_KERNEL(kRowBlockThreads)
void add_cells_kernel(const float* cells, const float* pixels, CellShape shape, bool clamps,
                      float* out) {
  const int height = shape.scale * shape.height, width = shape.scale * shape.width;
  const RowBlockPixel at = row_block_pixel(width);
  if (at.x >= width) return;
  const CellPair rows = cells_around(at.y, shape.scale, shape.height);
  const CellPair columns = cells_around(at.x, shape.scale, shape.width);
  const float* upper = cells + plane_row(rows.first, shape.height, shape.width);
  const float* lower = cells + plane_row(rows.second, shape.height, shape.width);
  const float shift = interpolated(
      interpolated(upper[columns.first], upper[columns.second], columns.fraction),
      interpolated(lower[columns.first], lower[columns.second], columns.fraction), rows.fraction);
  const std::int64_t pixel = plane_row(at.y, height, width) + at.x;
  const float sum = unit_clamped(pixels[pixel]) + shift;
  out[pixel] = clamps ? unit_clamped(sum) : sum;
}

}  // namespace

void cell_errors(const float* cells, const float* pixels, const CellShape& shape, float* out,
                 Stream stream) {
  launch("cell_errors", {row_blocks(shape.width, shape.height), shape.planes}, kRowBlockThreads, 0,
         stream, cell_errors_kernel, cells, pixels, shape, out);
}

void binomial_blur(const float* in, int planes, int height, int width, int reach, float* out,
                   Stream stream) {
  launch("binomial_blur", {row_blocks(width, height), planes}, kRowBlockThreads, 0, stream,
         binomial_blur_kernel, in, height, width, reach, out);
}

void add_cells(const float* cells, const float* pixels, const CellShape& shape, bool clamps,
               float* out, Stream stream) {
  const int blocks = row_blocks(shape.scale * shape.width, shape.scale * shape.height);
  launch("add_cells", {blocks, shape.planes}, kRowBlockThreads, 0, stream, add_cells_kernel, cells,
         pixels, shape, clamps, out);
}

}  // namespace oasis::kernels
