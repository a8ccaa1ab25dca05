#include "nn/cpu_rows.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/cpu_clones.h"
#include "kernels/row_math.h"
#include "nn/cast_values.h"
#include "nn/fast_exp.h"
#include "nn/recompute.h"
#include "nn/sum_row.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kValuesPerTask = 1 << 15;

template <typename T>
OASIS_CLONES void normalise_row(const float* x, int channels, const float* scale,
                                const float* shift, float eps, T* __restrict out) {
  const float mean = sum_row(x, channels, [](float v) { return v; }) / static_cast<float>(channels);
  const float squares = sum_row(x, channels, [mean](float v) { return (v - mean) * (v - mean); });
  const float inverse = kernels::inverse_rms(squares, channels, eps);
  for (int c = 0; c < channels; ++c) {
    store_value((x[c] - mean) * inverse * scale[c] + shift[c], out[c]);
  }
}

template <typename T>
OASIS_CLONES void norm_rope_row(T* __restrict x, int channels, const float* weight, float eps,
                                const float* rotations, std::int64_t head_dim) {
  const float squares = sum_row(x, channels, [](float v) { return v * v; });
  const float inverse = kernels::inverse_rms(squares, channels, eps);
  for (const T* end = x + channels; x < end; x += head_dim, weight += head_dim) {
    for (std::int64_t c = 0; c < head_dim; c += 2) {
      float real = x[c] * inverse * weight[c], imaginary = x[c + 1] * inverse * weight[c + 1];
      kernels::rotate_pair(real, imaginary, rotations[c], rotations[c + 1]);
      store_value(real, x[c]);
      store_value(imaginary, x[c + 1]);
    }
  }
}

template <typename T>
OASIS_CLONES void gelu_values(T* x, std::int64_t count) {
  constexpr float limit = 60;  // keeps denormal numbers out of the next layer
  for (std::int64_t i = 0; i < count; ++i) {
    const float value = x[i];
    store_value(value / (1 + fast_exp2(clamp_magnitude(kernels::gelu_exponent(value), limit))),
                x[i]);
  }
}

template <typename T>
OASIS_CLONES void add_gated_row(float* __restrict x, const T* y, const float* gate, int channels) {
  for (int c = 0; c < channels; ++c) x[c] += gate[c] * y[c];
}

/// Calls `work(row number, values, channels)` for the rows of `x`, on LibTorch's threads.
template <typename Work>
void for_each_row(const at::Tensor& x, const Work& work) {
  const std::int64_t channels = x.size(-1);
  const auto run = [&](auto* values) {
    at::parallel_for(0, x.numel() / channels, std::max<std::int64_t>(1, kValuesPerTask / channels),
                     [&](std::int64_t begin, std::int64_t end) {
                       for (std::int64_t row = begin; row < end; ++row) {
                         work(row, values + row * channels, static_cast<int>(channels));
                       }
                     });
  };
  x.scalar_type() == at::kFloat ? run(x.data_ptr<float>()) : run(x.data_ptr<at::BFloat16>());
}

at::Tensor channel_values(const at::Tensor& values) { return values.to(at::kFloat).contiguous(); }

}  // namespace

bool cpu_rows_serve(const at::Tensor& x) {
  return x.is_cpu() && (x.scalar_type() == at::kFloat || x.scalar_type() == at::kBFloat16) &&
         x.dim() > 0 && x.numel() > 0 && x.is_contiguous() && !is_training();
}

at::Tensor cpu_layer_norm(const at::Tensor& x, const at::Tensor& scale, const at::Tensor& shift,
                          double eps, at::ScalarType dtype) {
  RECORD_FUNCTION("oasis::layer_norm", std::vector<c10::IValue>());
  const at::Tensor scales = channel_values(scale), shifts = channel_values(shift);
  const float *from = x.const_data_ptr<float>(), *gain = scales.const_data_ptr<float>(),
              *offset = shifts.const_data_ptr<float>();
  at::Tensor out = at::empty(x.sizes(), dtype);
  for_each_row(out, [&](std::int64_t row, auto* to, int channels) {
    normalise_row(from + row * channels, channels, gain, offset, static_cast<float>(eps), to);
  });
  return out;
}

void cpu_norm_rope(const at::Tensor& x, const at::Tensor& weight, double eps,
                   const at::Tensor& rotations) {
  RECORD_FUNCTION("oasis::norm_rope", std::vector<c10::IValue>());
  const std::int64_t tokens = x.size(1), head_dim = 2 * rotations.size(-1);
  TORCH_CHECK(rotations.size(0) == tokens && x.size(2) % head_dim == 0,
              "the rotations do not fit the tokens");
  const at::Tensor weights = channel_values(weight), table = rotations.contiguous();
  const auto* gain = weights.const_data_ptr<float>();
  const auto* turns = static_cast<const float*>(table.const_data_ptr());
  for_each_row(x, [&](std::int64_t row, auto* values, int channels) {
    norm_rope_row(values, channels, gain, static_cast<float>(eps), turns + row % tokens * head_dim,
                  head_dim);
  });
}

void cpu_gelu(const at::Tensor& x) {
  RECORD_FUNCTION("oasis::gelu", std::vector<c10::IValue>());
  for_each_row(x, [](std::int64_t, auto* values, int channels) { gelu_values(values, channels); });
}

void cpu_add_gated(const at::Tensor& x, const at::Tensor& y, const at::Tensor& gate) {
  RECORD_FUNCTION("oasis::add_gated", std::vector<c10::IValue>());
  const at::Tensor gates = channel_values(gate);
  const auto* factors = gates.const_data_ptr<float>();
  auto* stream = x.mutable_data_ptr<float>();
  for_each_row(y, [&](std::int64_t row, const auto* branch, int channels) {
    add_gated_row(stream + row * channels, branch, factors, channels);
  });
}

}  // namespace oasis::nn
