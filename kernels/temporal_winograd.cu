#include "kernels/temporal_winograd.h"

#include <device_intrinsics.h>

#include "kernels/host_device.h"
#include "kernels/narrow_rows.h"
#include "kernels/silu.h"

namespace oasis::kernels {
namespace {

/// Eight channels of a pixel in four frames.
using FrameChunks = float[kWinogradFrames][8];

/// Each thread has one chunk, and a block has as many whole pixels as fit. With several chunks, a
/// thread would lack the registers to start all its loads at once, and wait for each in turn.
constexpr int kWinogradThreads = 192;
constexpr int kWinogradBlocksPerSm = 4;
/// Each thread's sums of squares, then each pixel's scales, for four frames.
constexpr int kWinogradSums = kWinogradThreads * kWinogradFrames;
constexpr int kWinogradSharedBytes = 2 * kWinogradSums * sizeof(float);

OASIS_SHARED_INLINE int pixels_per_block(const WinogradPlanes& planes) {
  return kWinogradThreads / (planes.channels / 8);
}

struct ChunkPlace {
  int pixel;  ///< within the block
  int channel;
  std::int64_t offset;  ///< within a frame or plane
  bool inside;          ///< false for a thread that has no chunk
};

OASIS_DEVICE ChunkPlace chunk_place(const WinogradPlanes& planes) {
  const int chunks = planes.channels / 8, pixels = pixels_per_block(planes);
  const int pixel = thread_index() / chunks, channel = thread_index() % chunks * 8;
  const std::int64_t row = static_cast<std::int64_t>(block_index().x) * pixels + pixel;
  return {pixel, channel, row * planes.channels + channel, pixel < pixels && row < planes.pixels};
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

/// Applies the input transform to one chunk of six frames: `d0`, `d1` and the four `frames`.
OASIS_DEVICE void store_planes(const float (&d0)[8], const float (&d1)[8],
                               const FrameChunks& frames, const WinogradPlanes& planes,
                               std::int64_t offset) {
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

/// Returns the norm's scale for each pixel of the block and each frame. All threads must call it.
OASIS_DEVICE SharedPtr<float> norm_scales(const FrameChunks& frames, const WinogradPlanes& planes) {
  const SharedPtr<float> sums = shared_array<float>(0, kWinogradSums);
  const SharedPtr<float> scales = shared_array<float>(kWinogradSharedBytes / 2, kWinogradSums);
  OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
    float squares = 0.0f;
    OASIS_UNROLL for (float value : frames[frame]) squares += value * value;
    sums[thread_index() * kWinogradFrames + frame] = squares;
  }
  syncthreads();
  const int chunks = planes.channels / 8, count = pixels_per_block(planes) * kWinogradFrames;
  for (int i = thread_index(); i < count; i += kWinogradThreads) {
    const int pixel = i / kWinogradFrames, frame = i % kWinogradFrames;
    float squares = 0.0f;
    for (int chunk = 0; chunk < chunks; ++chunk) {
      const float part = sums[(pixel * chunks + chunk) * kWinogradFrames + frame];
      squares += part;
    }
    scales[i] = pixel_norm_scale(squares, planes.channels);
  }
  syncthreads();
  return scales;
}

/// Applies the norm, SiLU and input transform to the chunk that `load(place, frames)` reads, and
/// stores the last two frames as the new context. All threads must call it.
template <class T, class Load>
OASIS_DEVICE void activate_into_planes(const Load& load, const T* gain, T* context,
                                       const WinogradPlanes& planes) {
  const ChunkPlace place = chunk_place(planes);
  const std::int64_t older = place.offset, newer = older + planes.pixels * planes.channels;
  FrameChunks frames = {};
  Vec16 packed_older = {};
  Vec16 packed_newer = {};
  if (place.inside) {
    packed_older = load_16(context + older);
    packed_newer = load_16(context + newer);
    load(place, frames);
  }
  const SharedPtr<float> scales = norm_scales(frames, planes);
  if (!place.inside) return;
  float gains[8];
  load_floats(gain + place.channel, gains);
  OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
    const float scale = scales[place.pixel * kWinogradFrames + frame];
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      frames[frame][i] = silu(frames[frame][i] * scale * gains[i]);
    }
  }
  store_floats(context + older, frames[2]);
  store_floats(context + newer, frames[3]);
  float d0[8];
  float d1[8];
  unpack_floats<T>(packed_older, d0);
  unpack_floats<T>(packed_newer, d1);
  store_planes(d0, d1, frames, planes, place.offset);
}

template <class T>
OASIS_KERNEL(kWinogradThreads, kWinogradBlocksPerSm)
void winograd_input_kernel(const T* x, const T* gain, T* context, WinogradPlanes planes) {
  const auto load = [&](const ChunkPlace& place, FrameChunks& frames) {
    OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
      load_floats(x + frame * planes.pixels * planes.channels + place.offset, frames[frame]);
    }
  };
  activate_into_planes(load, gain, context, planes);
}

template <class T>
OASIS_KERNEL(kWinogradThreads, kWinogradBlocksPerSm)
void winograd_between_kernel(WinogradPlanes planes, float scale, const T* bias, const T* gain,
                             T* context) {
  const auto load = [&](const ChunkPlace& place, FrameChunks& frames) {
    load_products(planes, place.offset, scale, bias + place.channel, frames);
  };
  activate_into_planes(load, gain, context, planes);
}

template <class T>
OASIS_KERNEL(kWinogradThreads, kWinogradBlocksPerSm)
void winograd_output_kernel(WinogradPlanes products, float scale, const T* bias, const T* residual,
                            T* out) {
  const ChunkPlace place = chunk_place(products);
  if (!place.inside) return;
  const std::int64_t frame_size = products.pixels * products.channels;
  Vec16 packed[kWinogradFrames];
  OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
    packed[frame] = load_16(residual + frame * frame_size + place.offset);
  }
  FrameChunks frames;
  load_products(products, place.offset, scale, bias + place.channel, frames);
  OASIS_UNROLL for (int frame = 0; frame < kWinogradFrames; ++frame) {
    float added[8];
    unpack_floats<T>(packed[frame], added);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) frames[frame][i] += added[i];
    store_floats(out + frame * frame_size + place.offset, frames[frame]);
  }
}

Index3 winograd_grid(const WinogradPlanes& planes, const void* a, const void* b, const void* c) {
  bool aligned = aligned_16(a) && aligned_16(b) && aligned_16(c);
  for (const void* plane : planes.plane) aligned = aligned && aligned_16(plane);
  require_narrow_rows("temporal_winograd", planes.channels, aligned);
  const int pixels = pixels_per_block(planes);
  return {static_cast<int>((planes.pixels + pixels - 1) / pixels)};
}

}  // namespace

void winograd_input(Element element, const void* x, const void* gain, void* context,
                    const WinogradPlanes& planes, Stream stream) {
  const auto grid = winograd_grid(planes, x, gain, context);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_input", grid, kWinogradThreads, kWinogradSharedBytes, stream,
           winograd_input_kernel<T>, static_cast<const T*>(x), static_cast<const T*>(gain),
           static_cast<T*>(context), planes);
  });
}

void winograd_output(Element element, const WinogradPlanes& products, float scale, const void* bias,
                     const void* residual, void* out, Stream stream) {
  const auto grid = winograd_grid(products, bias, residual, out);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_output", grid, kWinogradThreads, 0, stream, winograd_output_kernel<T>,
           products, scale, static_cast<const T*>(bias), static_cast<const T*>(residual),
           static_cast<T*>(out));
  });
}

void winograd_between(Element element, const WinogradPlanes& products, float scale,
                      const void* bias, const void* gain, void* context, Stream stream) {
  const auto grid = winograd_grid(products, bias, gain, context);
  with_half(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("winograd_between", grid, kWinogradThreads, kWinogradSharedBytes, stream,
           winograd_between_kernel<T>, products, scale, static_cast<const T*>(bias),
           static_cast<const T*>(gain), static_cast<T*>(context));
  });
}

}  // namespace oasis::kernels
