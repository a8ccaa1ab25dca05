#include "nn/packed_linear.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/Version.h>
#include <ATen/ceil_div.h>
#include <ATen/record_function.h>
#include <c10/core/InferenceMode.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <vector>

#include "core/cpu_clones.h"
#include "nn/cast_values.h"
#include "nn/conv/onednn.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kPanelWidth = 32;
constexpr std::int64_t kPanelDepth = 1536;  // input channels at a time, which fit in the L2 cache
constexpr std::int64_t kTokenBlock = 144;
constexpr std::int64_t kRowBlock = 288;  // amortises reading a panel of a large layer from RAM

/// Adds the bias to the products of one panel, and stores them in rows that are `stride` apart.
template <typename T>
OASIS_CLONES void store_panel(onednn::Submatrix<float> products, const float* bias,
                              std::int64_t rows, T* out, std::int64_t stride) {
  for (std::int64_t row = 0; row < rows; ++row, out += stride) {
    const float* from = products.values + row * products.row_stride;
#pragma omp simd  // `out` may be `from`
    for (std::int64_t c = 0; c < kPanelWidth; ++c) store_value(from[c] + bias[c], out[c]);
  }
}

template <typename T>
void multiply_panels(const at::Tensor& x, const at::Tensor& packed, const at::Tensor& bias,
                     const at::Tensor& result) {
  const std::int64_t panels = packed.size(0), in = packed.size(1), out = panels * kPanelWidth;
  const std::int64_t rows = x.numel() / in;
  const T *inputs = x.const_data_ptr<T>(), *weights = packed.const_data_ptr<T>();
  const auto* offsets = bias.const_data_ptr<float>();
  T* outputs = result.mutable_data_ptr<T>();
  const std::int64_t tasks = at::ceil_div(rows, kRowBlock) * panels;
  const std::int64_t block = at::ceil_div(rows * panels, std::max<std::int64_t>(tasks, 1));
  at::parallel_for(0, tasks, 1, [&](std::int64_t begin, std::int64_t end) {
    alignas(64) std::array<float, kRowBlock * kPanelWidth> unrounded;
    for (std::int64_t task = begin; task < end; ++task) {
      const std::int64_t row = task / panels * block, column = task % panels * kPanelWidth;
      const std::int64_t count = std::min(block, rows - row);
      T* to = outputs + row * out + column;
      // Writing float32 directly hides the cache misses of the output behind the multiplications.
      onednn::Submatrix<float> products{unrounded.data(), kPanelWidth};
      if constexpr (std::is_same_v<T, float>) products = {to, out};
      for (std::int64_t c = 0; c < in; c += kPanelDepth) {
        onednn::multiply({count, kPanelWidth, std::min(kPanelDepth, in - c)},
                         {inputs + row * in + c, in}, weights + column * in + c * kPanelWidth,
                         products, /*accumulate=*/c > 0);
      }
      store_panel(products, offsets + column, count, to, out);
    }
    onednn::release();
  });
}

/// Wide tokens meet weights that do not stay in the cache, so their blocks must be longer.
std::int64_t token_block(const at::Tensor& x) { return x.size(2) > 512 ? kRowBlock : kTokenBlock; }

}  // namespace

bool can_pack_linear(const at::Tensor& weight) {
  // For larger layers, packing was measured to beat LibTorch's own blocking only with AVX2.
  const bool gains = weight.numel() <= 1 << 20 || at::get_cpu_capability() == "AVX2";
  return weight.is_cpu() && weight.dim() == 2 && weight.is_contiguous() &&
         onednn::multiplies(weight.scalar_type()) && weight.size(0) % kPanelWidth == 0 &&
         weight.size(1) % kPanelWidth == 0 && gains;
}

at::Tensor pack_linear_weight(const at::Tensor& weight) {
  at::Tensor packed = weight.detach().view({-1, weight.size(1), kPanelWidth});
  // Each panel is transposed in words of four bytes: one float32 value, or a pair in bf16.
  const std::int64_t words = weight.size(1) * weight.element_size() / 4;
  const std::int64_t stride = words + 16;  // so that the rows fall into different cache sets
  auto* panels = static_cast<std::uint32_t*>(packed.mutable_data_ptr());
  at::parallel_for(0, packed.size(0), 1, [&](std::int64_t begin, std::int64_t end) {
    std::vector<std::uint32_t> copy(static_cast<std::size_t>(kPanelWidth * stride));
    std::uint32_t* rows = copy.data();
    for (std::int64_t index = begin; index < end; ++index) {
      std::uint32_t* panel = panels + index * kPanelWidth * words;
      for (std::int64_t row = 0; row < kPanelWidth; ++row) {
        std::copy_n(panel + row * words, words, rows + row * stride);
      }
      for (std::int64_t word = 0; word < words; ++word) {
        for (std::int64_t row = 0; row < kPanelWidth; ++row) *panel++ = rows[row * stride + word];
      }
    }
  });
  return packed;
}

at::Tensor packed_linear(const at::Tensor& x, const at::Tensor& packed, const at::Tensor& bias) {
  RECORD_FUNCTION("oasis::packed_linear", std::vector<c10::IValue>());
  TORCH_CHECK(x.size(-1) == packed.size(1), "the input does not fit the packed weight");
  std::vector<std::int64_t> shape = x.sizes().vec();
  shape.back() = packed.size(0) * kPanelWidth;
  at::Tensor result = at::empty(shape, packed.scalar_type());
  const auto multiply =
      packed.scalar_type() == at::kFloat ? multiply_panels<float> : multiply_panels<at::BFloat16>;
  multiply(x.to(packed.scalar_type()).contiguous(), packed, bias.to(at::kFloat), result);
  return result;
}

bool fills_token_blocks(const at::Tensor& x) {
  return x.size(0) == 1 && x.size(1) >= 2 * token_block(x) * at::get_num_threads();
}

void for_token_blocks(const at::Tensor& x,
                      const std::function<void(std::int64_t first, std::int64_t count)>& work) {
  at::parallel_for(0, x.size(1), 1, [&](std::int64_t begin, std::int64_t end) {
    const c10::InferenceMode no_gradients;  // each thread has its own mode
    const std::int64_t block = at::ceil_div(end - begin, at::ceil_div(end - begin, token_block(x)));
    for (std::int64_t first = begin; first < end; first += block) {
      work(first, std::min(block, end - first));
    }
  });
}

}  // namespace oasis::nn
