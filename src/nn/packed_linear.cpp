#include "nn/packed_linear.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>
#include <ATen/record_function.h>
#include <c10/core/InferenceMode.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "core/cpu_clones.h"
#include "nn/cast_values.h"
#include "nn/conv/onednn.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kPanelWidth = 32;
constexpr std::int64_t kTokenBlock = 96;

/// Adds the bias to the products of one panel, and stores them in rows that are `stride` apart.
template <typename T>
OASIS_CLONES void store_panel(const float* products, const float* bias, std::int64_t rows,
                              T* __restrict out, std::int64_t stride) {
  for (std::int64_t row = 0; row < rows; ++row, products += kPanelWidth, out += stride) {
    for (std::int64_t c = 0; c < kPanelWidth; ++c) store_value(products[c] + bias[c], out[c]);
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
  const std::int64_t tasks = at::ceil_div(rows, kTokenBlock) * panels;
  at::parallel_for(0, tasks, 1, [&](std::int64_t begin, std::int64_t end) {
    alignas(64) std::array<float, kTokenBlock * kPanelWidth> products;
    for (std::int64_t task = begin; task < end; ++task) {
      const std::int64_t row = task / panels * kTokenBlock, column = task % panels * kPanelWidth;
      const std::int64_t count = std::min(kTokenBlock, rows - row);
      onednn::multiply(x.scalar_type(), count, kPanelWidth, in, inputs + row * in,
                       weights + column * in, products.data());
      store_panel(products.data(), offsets + column, count, outputs + row * out + column, out);
    }
    onednn::release();
  });
}

}  // namespace

bool can_pack_linear(const at::Tensor& weight) {
  // Larger layers do not stay in the cache, and LibTorch's own blocking is as fast or faster.
  constexpr std::int64_t most_values = 1 << 20;
  return weight.is_cpu() && weight.dim() == 2 && weight.is_contiguous() &&
         onednn::multiplies(weight.scalar_type()) && weight.size(0) % kPanelWidth == 0 &&
         weight.size(1) % kPanelWidth == 0 && weight.numel() <= most_values;
}

at::Tensor pack_linear_weight(const at::Tensor& weight) {
  const std::int64_t in = weight.size(1), interleaved = weight.scalar_type() == at::kFloat ? 1 : 2;
  return weight.detach()
      .reshape({-1, kPanelWidth, in / interleaved, interleaved})
      .transpose(1, 2)
      .clone(at::MemoryFormat::Contiguous)
      .view({-1, in, kPanelWidth});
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
  constexpr std::int64_t least_per_thread = 8;
  return x.size(0) == 1 && x.size(1) / kTokenBlock >= least_per_thread * at::get_num_threads();
}

void for_token_blocks(const at::Tensor& x,
                      const std::function<void(std::int64_t first, std::int64_t count)>& work) {
  const std::int64_t tokens = x.size(1);
  at::parallel_for(0, at::ceil_div(tokens, kTokenBlock), 1,
                   [&](std::int64_t begin, std::int64_t end) {
                     const c10::InferenceMode no_gradients;  // each thread has its own mode
                     for (std::int64_t first = begin * kTokenBlock; first < end * kTokenBlock;
                          first += kTokenBlock) {
                       work(first, std::min(kTokenBlock, tokens - first));
                     }
                   });
}

}  // namespace oasis::nn
