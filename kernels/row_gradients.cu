#include "kernels/row_gradients.h"

#include <device_intrinsics.h>

#include "kernels/row_threads.h"
#include "kernels/vector_access.h"

namespace oasis::kernels {
namespace {

constexpr int kRowGradientSharedBytes = 2 * kMaxWarps * 4;

/// The rows that a block processes, and the eight channels of them that this thread handles. A
/// thread beyond the last channel reads zeros and writes nothing.
struct BlockRows {
  std::int64_t first;
  std::int64_t end;
  int channels;
  int channel;

  OASIS_DEVICE BlockRows(std::int64_t rows, int row_channels)
      : first(static_cast<std::int64_t>(block_index().x) * kRowsPerGradientPart),
        end(first + kRowsPerGradientPart < rows ? first + kRowsPerGradientPart : rows),
        channels(row_channels),
        channel(chunk_channel<8>(0)) {}

  OASIS_DEVICE bool inside() const { return channel < channels; }

  template <class T>
  OASIS_DEVICE void load(const T* rows, std::int64_t row, float (&values)[8]) const {
    OASIS_UNROLL for (float& value : values) value = 0.0f;
    if (inside()) load_floats(rows + row * channels + channel, values);
  }

  template <class T>
  OASIS_DEVICE void store(T* rows, std::int64_t row, const float (&values)[8]) const {
    if (inside()) store_floats(rows + row * channels + channel, values);
  }

  /// Adds up the threads' partial sums and returns the mean over the row. Successive calls must
  /// alternate `turn` between 0 and 1, so that no warp overwrites a sum that another still reads.
  OASIS_DEVICE float mean(float sum, int turn) const {
    return block_sum(sum, shared_array<float>(turn * 4 * kMaxWarps, kMaxWarps)) /
           static_cast<float>(channels);
  }
};

OASIS_DEVICE float dot_8(const float (&a)[8], const float (&b)[8]) {
  float sum = 0.0f;
  OASIS_UNROLL for (int i = 0; i < 8; ++i) sum += a[i] * b[i];
  return sum;
}

OASIS_DEVICE float sum_8(const float (&values)[8]) {
  float sum = 0.0f;
  OASIS_UNROLL for (float value : values) sum += value;
  return sum;
}

template <class T>
OASIS_KERNEL(kMaxRowThreads)
void modulated_norm_backward_kernel(const T* dy, const float* x, const float* gain,
                                    std::int64_t rows, int channels, float eps, float* dx,
                                    float* gain_parts, float* shift_parts) {
  const BlockRows block(rows, channels);
  float d_gain[8] = {};
  float d_shift[8] = {};
  for (std::int64_t row = block.first; row < block.end; ++row) {
    float n[8];
    float d[8];
    block.load(x, row, n);
    block.load(dy, row, d);
    const float mean = block.mean(sum_8(n), 0);
    OASIS_UNROLL for (float& value : n) value -= block.inside() ? mean : 0.0f;
    const float inverse = 1.0f / sqrtf(block.mean(dot_8(n, n), 1) + eps);
    float gains[8];  // reloaded for each row, to save registers
    block.load(gain, 0, gains);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      n[i] *= inverse;
      d_gain[i] += d[i] * n[i];
      d_shift[i] += d[i];
      d[i] *= gains[i];
    }
    const float offset = block.mean(sum_8(d), 0);
    const float along_n = block.mean(dot_8(d, n), 1);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) d[i] = inverse * (d[i] - offset - along_n * n[i]);
    block.store(dx, row, d);
  }
  block.store(gain_parts, block_index().x, d_gain);
  block.store(shift_parts, block_index().x, d_shift);
}

template <class T>
OASIS_KERNEL(kMaxRowThreads)
void norm_rope_backward_kernel(const T* dy, const T* x, const float* weight, NormRopeShape shape,
                               const float* rotations, T* dx, float* weight_parts) {
  const BlockRows block(shape.rows, shape.channels);
  float weights[8];
  float d_weight[8] = {};
  block.load(weight, 0, weights);
  for (std::int64_t row = block.first; row < block.end; ++row) {
    float n[8];
    float d[8];
    float turns[8];
    block.load(x, row, n);
    block.load(dy, row, d);
    load_floats(rotations + row % shape.tokens * shape.head_dim + block.channel % shape.head_dim,
                turns);
    OASIS_UNROLL for (int i = 0; i < 8; i += 2) {  // apply the inverse rotation to the gradient
      const float real = d[i] * turns[i] + d[i + 1] * turns[i + 1];
      d[i + 1] = d[i + 1] * turns[i] - d[i] * turns[i + 1];
      d[i] = real;
    }
    const float inverse = 1.0f / sqrtf(block.mean(dot_8(n, n), 0) + shape.eps);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      n[i] *= inverse;
      d_weight[i] += d[i] * n[i];
      d[i] *= weights[i];
    }
    const float along_n = block.mean(dot_8(d, n), 1);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) d[i] = inverse * (d[i] - along_n * n[i]);
    block.store(dx, row, d);
  }
  block.store(weight_parts, block_index().x, d_weight);
}

template <class T>
OASIS_KERNEL(kMaxRowThreads)
void gated_residual_backward_kernel(const float* d_sum, const T* y, const float* gate,
                                    std::int64_t rows, int channels, T* dy, float* gate_parts) {
  const BlockRows block(rows, channels);
  float gates[8];
  float d_gate[8] = {};
  block.load(gate, 0, gates);
  for (std::int64_t row = block.first; row < block.end; ++row) {
    float branch[8];
    float d[8];
    block.load(y, row, branch);
    block.load(d_sum, row, d);
    OASIS_UNROLL for (int i = 0; i < 8; ++i) {
      d_gate[i] += d[i] * branch[i];
      d[i] *= gates[i];
    }
    block.store(dy, row, d);
  }
  block.store(gate_parts, block_index().x, d_gate);
}

template <class... Pointers>
Index3 gradient_blocks(std::int64_t rows, int channels, const Pointers*... arrays) {
  if (channels % 8 != 0 || !(aligned_16(arrays) && ...)) {
    throw std::runtime_error("a backward row kernel takes multiples of 8 channels and 16 bytes");
  }
  return {static_cast<int>(gradient_parts(rows))};
}

}  // namespace

void modulated_norm_backward(Element element, const void* dy, const float* x, const float* gain,
                             std::int64_t rows, int channels, float eps, float* dx,
                             float* gain_parts, float* shift_parts, Stream stream) {
  const Index3 blocks = gradient_blocks(rows, channels, dy, x, gain, dx, gain_parts, shift_parts);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("modulated_norm_backward", blocks, row_threads(channels), kRowGradientSharedBytes,
           stream, modulated_norm_backward_kernel<T>, static_cast<const T*>(dy), x, gain, rows,
           channels, eps, dx, gain_parts, shift_parts);
  });
}

void norm_rope_backward(Element element, const void* dy, const void* x, const float* weight,
                        const NormRopeShape& shape, const float* rotations, void* dx,
                        float* weight_parts, Stream stream) {
  const Index3 blocks =
      gradient_blocks(shape.rows, shape.head_dim, dy, x, weight, rotations, dx, weight_parts);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("norm_rope_backward", blocks, row_threads(shape.channels), kRowGradientSharedBytes,
           stream, norm_rope_backward_kernel<T>, static_cast<const T*>(dy),
           static_cast<const T*>(x), weight, shape, rotations, static_cast<T*>(dx), weight_parts);
  });
}

void gated_residual_backward(const float* d_sum, Element element, const void* y, const float* gate,
                             std::int64_t rows, int channels, void* dy, float* gate_parts,
                             Stream stream) {
  const Index3 blocks = gradient_blocks(rows, channels, d_sum, y, gate, dy, gate_parts);
  with_element(element, [&](auto type) {
    using T = typename decltype(type)::Type;
    launch("gated_residual_backward", blocks, row_threads(channels), 0, stream,
           gated_residual_backward_kernel<T>, d_sum, static_cast<const T*>(y), gate, rows, channels,
           static_cast<T*>(dy), gate_parts);
  });
}

}  // namespace oasis::kernels
