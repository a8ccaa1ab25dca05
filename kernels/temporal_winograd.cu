#include "kernels/temporal_winograd.h"

#include <device_intrinsics.h>

#include "kernels/narrow_rows.h"
#include "kernels/silu.h"

namespace oasis::kernels {
namespace {

/// Eight channels of a pixel in four frames.
using FrameChunks = float[kWinogradFrames][8];

/// Returns the offset of this thread's chunk `item` within a frame or plane, or -1 if the chunk is
/// beyond the last pixel or channel.
OASIS_DEVICE std::int64_t chunk_offset(const WinogradPlanes& planes, int item, int log2_lanes) {
  const std::int64_t pixel = narrow_row(log2_lanes);
  const int channel = narrow_row_channel(item, log2_lanes);
  return pixel < planes.pixels && channel < planes.channels ? pixel * planes.channels + channel
                                                            : -1;
}

/// Applies the output transform to one chunk, multiplies by `scale` and adds `bias`.
template <class T>
OASIS_DEVICE void load_products(const WinogradPlanes& products, std::int64_t offset, float scale,
                                const T* bias, FrameChunks& frames) {
  float m[kWinogradPlanes][8];
  float biases[8];
  OASIS_UNROLL for (int p = 0; p < kWinogradPlanes; ++p) {
    load_floats(static_cast<const Fp16*>(products.plane[p]) + offset, m[p]);
  }
  load_floats(bias, biases);
  OASIS_UNROLL for (int i = 0; i < 8; ++i) {
    const float sum_12 = m[1][i] + m[2][i], difference_12 = m[1][i] - m[2][i];
    const float sum_34 = m[3][i] + m[4][i], difference_34 = m[3][i] - m[4][i];
    frames[0][i] = scale * (m[0][i] + sum_12 + sum_34) + biases[i];
    frames[1][i] = scale * (difference_12 + 2.0f * difference_34) + biases[i];
    frames[2][i] = scale * (sum_12 + 4.0f * sum_34) + biases[i];
    frames[3][i] = scale * (difference_12 + 8.0f * difference_34 + m[5][i]) + biases[i];
  }
}

/// Applies the input transform to one chunk of six frames (two of `context`, then four of
/// `frames`), and stores the last two frames as the new context.
template <class T>
OASIS_DEVICE void store_planes(const FrameChunks& frames, T* context, const WinogradPlanes& planes,
                               std::int64_t offset) {
  T* older = context + offset;
  T* newer = older + planes.pixels * planes.channels;
  float d0[8];
  float d1[8];
  load_floats(older, d0);
  load_floats(newer, d1);
  store_floats(older, frames[2]);
  store_floats(newer, frames[3]);
  float v[kWinogradPlanes][8];
  OASIS_UNROLL for (int i = 0; i < 8; ++i) {
    const float d2 = frames[0][i], d3 = frames[1][i], d4 = frames[2][i], d5 = frames[3][i];
    v[0][i] = 4.0f * d0[i] - 5.0f * d2 + d4;
    v[1][i] = (d4 - 4.0f * d2) + (d3 - 4.0f * d1[i]);
    v[2][i] = (d4 - 4.0f * d2) - (d3 - 4.0f * d1[i]);
    v[3][i] = (d4 - d2) + 2.0f * (d3 - d1[i]);
    v[4][i] = (d4 - d2) - 2.0f * (d3 - d1[i]);
    v[5][i] = 4.0f * d1[i] - 5.0f * d3 + d5;
  }
  OASIS_UNROLL for (int p = 0; p < kWinogradPlanes; ++p) {
    store_floats(static_cast<Fp16*>(planes.plane[p]) + offset, v[p]);
  }
}

/// Applies the norm, SiLU and input transform to this thread's chunks. All threads must call it.
template <class T>
OASIS_DEVICE void activate_into_planes(FrameChunks (&chunks)[kNarrowRowItems], const T* gain,
                                       T* context, const WinogradPlanes& planes, int log2_lanes) {
  float scales[kWinogradFrames];
  OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
    float squares = 0.0f;
    OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
      OASIS_UNROLL for (float value : chunks[item][frame]) squares += value * value;
    }
    scales[frame] = pixel_norm_scale(narrow_row_sum(squares, log2_lanes), planes.channels);
  }
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const std::int64_t offset = chunk_offset(planes, item, log2_lanes);
    if (offset < 0) continue;
    float gains[8];
    load_floats(gain + narrow_row_channel(item, log2_lanes), gains);
    OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
      OASIS_UNROLL for (int i = 0; i < 8; ++i) {
        chunks[item][frame][i] = silu(chunks[item][frame][i] * scales[frame] * gains[i]);
      }
    }
    store_planes(chunks[item], context, planes, offset);
  }
}

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void winograd_input_kernel(const T* x, const T* gain, T* context, WinogradPlanes planes,
                           int log2_lanes) {
  FrameChunks chunks[kNarrowRowItems] = {};
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const std::int64_t offset = chunk_offset(planes, item, log2_lanes);
    if (offset < 0) continue;
    OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
      load_floats(x + frame * planes.pixels * planes.channels + offset, chunks[item][frame]);
    }
  }
  activate_into_planes(chunks, gain, context, planes, log2_lanes);
}

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void winograd_between_kernel(WinogradPlanes planes, float scale, const T* bias, const T* gain,
                             T* context, int log2_lanes) {
  FrameChunks chunks[kNarrowRowItems] = {};
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const std::int64_t offset = chunk_offset(planes, item, log2_lanes);
    if (offset < 0) continue;
    load_products(planes, offset, scale, bias + narrow_row_channel(item, log2_lanes), chunks[item]);
  }
  activate_into_planes(chunks, gain, context, planes, log2_lanes);
}

template <class T>
OASIS_KERNEL(kNarrowRowThreads)
void winograd_output_kernel(WinogradPlanes products, float scale, const T* bias, const T* residual,
                            T* out, int log2_lanes) {
  OASIS_UNROLL for (int item = 0; item < kNarrowRowItems; ++item) {
    const std::int64_t offset = chunk_offset(products, item, log2_lanes);
    if (offset < 0) continue;
    FrameChunks frames;
    load_products(products, offset, scale, bias + narrow_row_channel(item, log2_lanes), frames);
    OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
      const std::int64_t at = frame * products.pixels * products.channels + offset;
      float added[8];
      load_floats(residual + at, added);
      OASIS_UNROLL for (int i = 0; i < 8; ++i) frames[frame][i] += added[i];
      store_floats(out + at, frames[frame]);
    }
  }
}

NarrowRowLaunch winograd_grid(const WinogradPlanes& planes, const void* a, const void* b,
                              const void* c) {
  bool aligned = aligned_16(a) && aligned_16(b) && aligned_16(c);
  for (const void* plane : planes.plane) aligned = aligned && aligned_16(plane);
  return narrow_row_launch("temporal_winograd", planes.pixels, planes.channels, aligned);
}

}  // namespace

void winograd_input(Element element, const void* x, const void* gain, void* context,
                    const WinogradPlanes& planes, Stream stream) {
  const auto grid = winograd_grid(planes, x, gain, context);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_input", {grid.blocks}, kNarrowRowThreads, 0, stream, winograd_input_kernel<T>,
           static_cast<const T*>(x), static_cast<const T*>(gain), static_cast<T*>(context), planes,
           grid.log2_lanes);
  });
}

void winograd_output(Element element, const WinogradPlanes& products, float scale, const void* bias,
                     const void* residual, void* out, Stream stream) {
  const auto grid = winograd_grid(products, bias, residual, out);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_output", {grid.blocks}, kNarrowRowThreads, 0, stream,
           winograd_output_kernel<T>, products, scale, static_cast<const T*>(bias),
           static_cast<const T*>(residual), static_cast<T*>(out), grid.log2_lanes);
  });
}

void winograd_between(Element element, const WinogradPlanes& products, float scale,
                      const void* bias, const void* gain, void* context, Stream stream) {
  const auto grid = winograd_grid(products, bias, gain, context);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_between", {grid.blocks}, kNarrowRowThreads, 0, stream,
           winograd_between_kernel<T>, products, scale, static_cast<const T*>(bias),
           static_cast<const T*>(gain), static_cast<T*>(context), grid.log2_lanes);
  });
}

}  // namespace oasis::kernels
