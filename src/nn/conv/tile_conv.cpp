#include "nn/conv/tile_conv.h"

#include <ATen/ATen.h>
#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include <algorithm>

namespace oasis::nn {
namespace {

constexpr std::int64_t kSide = 16;  // rows of a tile, and 4-byte words of a row
constexpr std::int64_t kMatrix = tile_conv_channels * tile_conv_channels;

#if defined(__x86_64__)
#pragma GCC push_options
#pragma GCC target("amx-tile,amx-bf16")

/// `[32, 32]` of `sums`, whose rows are `sum_bytes` apart, from `parts` of 32 channels.
void add_up(const PixelWindow& window, std::int64_t parts, const c10::BFloat16* filters,
            float* sums, std::int64_t sum_bytes) {
  const std::int64_t pixel_bytes = window.column_stride * 2;
  // Of the pixels behind these, the lowest row is new.
  const auto* next = reinterpret_cast<const char*>(window.pixels + 2 * window.row_stride +
                                                   tile_conv_pixels * window.column_stride);
  // Registers 0 to 3: the sums of 2 x 16 pixels and 2 x 16 channels; 4, 5: pixels; 6, 7: filters.
  _tile_zero(0);
  _tile_zero(1);
  _tile_zero(2);
  _tile_zero(3);
  for (std::int64_t part = 0; part < parts; ++part) {
    for (std::int64_t tap = 0; tap < 9; ++tap, filters += kMatrix) {
      const auto* pixels = window.pixels + part * tile_conv_channels + tap / 3 * window.row_stride +
                           tap % 3 * window.column_stride;
      for (std::int64_t i = 0; i < 4; ++i) {
        _mm_prefetch(next + (4 * tap + i) * pixel_bytes + part * 64, _MM_HINT_T0);
      }
      _tile_loadd(4, pixels, pixel_bytes);
      _tile_loadd(5, pixels + kSide * window.column_stride, pixel_bytes);
      _tile_loadd(6, filters, 2 * 64);
      _tile_loadd(7, filters + tile_conv_channels, 2 * 64);
      _tile_dpbf16ps(0, 4, 6);
      _tile_dpbf16ps(1, 4, 7);
      _tile_dpbf16ps(2, 5, 6);
      _tile_dpbf16ps(3, 5, 7);
    }
  }
  float* lower = sums + kSide * sum_bytes / 4;
  _tile_stored(0, sums, sum_bytes);
  _tile_stored(1, sums + kSide, sum_bytes);
  _tile_stored(2, lower, sum_bytes);
  _tile_stored(3, lower + kSide, sum_bytes);
}

#pragma GCC pop_options
#else
void add_up(const PixelWindow&, std::int64_t, const c10::BFloat16*, float*, std::int64_t) {}
#endif

/// 16 rows of 64 bytes for every register.
MatrixShapes square_tiles() {
  MatrixShapes shapes;
  std::fill_n(shapes.row_bytes, 8, std::uint16_t{64});
  std::fill_n(shapes.rows, 8, static_cast<std::uint8_t>(kSide));
  return shapes;
}

}  // namespace

at::Tensor tile_conv_filters(const at::Tensor& weight) {
  constexpr std::int64_t step = tile_conv_channels;
  const std::int64_t out = (weight.size(0) + step - 1) / step;
  const std::int64_t in = (weight.size(1) + step - 1) / step;
  return at::constant_pad_nd(weight.flatten(2),
                             {0, 0, 0, in * step - weight.size(1), 0, out * step - weight.size(0)})
      .view({out, step, in, step / 2, 2, 9})
      .permute({0, 2, 5, 3, 1, 4})
      .to(at::kBFloat16)
      .contiguous();
}

TileConv::TileConv(const at::Tensor& filters)
    : registers_(square_tiles()),
      filters_(filters.const_data_ptr<c10::BFloat16>()),
      out_parts_(filters.size(0)),
      in_parts_(filters.size(1)) {}

void TileConv::operator()(const PixelWindow& window, float* sums) const {
  for (std::int64_t part = 0; part < out_parts_; ++part) {
    add_up(window, in_parts_, filters_ + part * in_parts_ * 9 * kMatrix,
           sums + part * tile_conv_channels, out_parts_ * tile_conv_channels * 4);
  }
}

}  // namespace oasis::nn
