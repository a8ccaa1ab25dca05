#include "nn/attention/dense_attention.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <c10/core/CPUAllocator.h>

#include <algorithm>
#include <cmath>
#include <tuple>

#include "core/gpu_generation.h"
#include "core/work_step.h"
#include "nn/attention/blocked_attention.h"
#include "nn/attention/dense_attention_kernel.h"
#include "nn/attention/query_parts.h"
#include "nn/attention/wide_attention.h"
#include "nn/attention/window_attention.h"
#include "nn/recompute.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace dense_cpu {
#if defined(__x86_64__)
namespace {

constexpr std::int64_t kBlocksPerThread = 16;  ///< at least, of the heads that are packed together

Shape shape_of(const at::Tensor& q, const at::Tensor& k) {
  Shape shape;
  shape.batch = q.size(0);
  shape.heads = q.size(2);
  shape.dim = q.size(3);
  shape.queries = q.size(1);
  shape.keys = k.size(1);
  shape.scale = 1 / std::sqrt(static_cast<double>(shape.dim));
  return shape;
}

/// Channels side by side and every token at a whole number of words from every other.
at::Tensor in_words(const at::Tensor& x) {
  const bool whole =
      x.stride(0) % kPerWord == 0 && x.stride(1) % kPerWord == 0 && x.stride(2) % kPerWord == 0;
  return whole && x.stride(3) == 1 ? x : x.contiguous();
}

Tokens<const c10::BFloat16> tokens(const at::Tensor& x) {
  return {x.const_data_ptr<c10::BFloat16>(), x.stride(0), x.stride(1), x.stride(2)};
}

at::DataPtr words(std::int64_t count) {
  return c10::GetCPUAllocator()->allocate(static_cast<std::size_t>(count) * sizeof(Word));
}

/// The heads `args.first_head` .. + `heads`.
void run(const Passes& passes, const Args& args, std::int64_t heads) {
  const auto& shape = args.shape;
  at::parallel_for(0, heads * shape.key_blocks(), 4, [&](std::int64_t first, std::int64_t end) {
    passes.pack(args, {first, end});
  });
  const auto attend = [&](std::int64_t first, std::int64_t end) {
    const auto memory = words(kGroup * Workspace(shape).all);
    passes.attend(args, {first, end}, static_cast<float*>(memory.get()));
  };
  for_query_blocks(heads * shape.query_blocks(), 4 * kQueries * shape.keys * shape.dim, attend);
}

}  // namespace

bool supports(Kernel kernel) {
  const bool multiplies =
      best_instruction_set() == InstructionSet::avx512 && __builtin_cpu_supports("avx512bf16");
  return multiplies && (kernel == Kernel::vectors || has_matrix_units());
}

at::Tensor forward(const at::Tensor& q_in, const at::Tensor& k_in, const at::Tensor& v_in,
                   Kernel kernel) {
  const Passes passes = kernel == Kernel::tiles ? tile_passes() : vector_passes();
  const at::Tensor q = in_words(q_in), k = in_words(k_in), v = in_words(v_in);
  const at::Tensor out =
      at::empty(q.sizes(), q.options().memory_format(at::MemoryFormat::Contiguous));
  const auto shape = shape_of(q, k);
  const auto heads = shape.batch * shape.heads;
  const auto blocks = kBlocksPerThread * at::get_num_threads();
  const auto together = std::clamp<std::int64_t>(
      (blocks + shape.query_blocks() - 1) / shape.query_blocks(), 1, heads);
  const auto packed = words(together * shape.packed_head());
  Args args{shape,
            tokens(q),
            tokens(k),
            tokens(v),
            {out.mutable_data_ptr<c10::BFloat16>(), out.stride(0), out.stride(1), out.stride(2)},
            0,
            static_cast<Word*>(packed.get())};
  for (; args.first_head < heads; args.first_head += together) {
    work_step();
    run(passes, args, std::min(together, heads - args.first_head));
  }
  return out;
}
#else
bool supports(Kernel) { return false; }

at::Tensor forward(const at::Tensor&, const at::Tensor&, const at::Tensor&, Kernel) {
  throw Error("dense attention: no kernel for this CPU");
}
#endif

}  // namespace dense_cpu

namespace {

/// Whether the kernels of the CPU can read the three, and there is something to do.
bool kernels_serve(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  const auto readable = [](const at::Tensor& x) {
    return x.is_cpu() && x.scalar_type() == at::kBFloat16 && x.dim() == 4 && x.numel() > 0;
  };
  return readable(q) && readable(k) && readable(v) && k.sizes() == v.sizes() &&
         k.size(0) == q.size(0) && k.size(2) == q.size(2) && k.size(3) == q.size(3) &&
         q.size(3) % 16 == 0;
}

/// Whether flash attention serves better than the kernels of cuDNN, which torch prefers on H100 and
/// later: these save 1 ms per TFLOP but are compiled for 0.4 s for every new shape, hence for each
/// length of clips (measured in github.com/modelscope/FunASR, issue 3704). Flash attention needs an
/// Ampere card. Training avoids cuDNN at any length, because its backward pass is reported to give
/// NaN for unaligned lengths. Some GPUs lack flash attention's backward pass above head dim 192.
bool prefers_flash(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  constexpr double worth_it = 1e12;
  const double flops = 4.0 * static_cast<double>(q.numel()) * static_cast<double>(k.size(1));
  const bool suits = is_training() ? q.size(3) <= 192 : q.size(3) <= 256 && flops < worth_it;
  return suits && flops > 0 && q.is_cuda() && q.element_size() == 2 && q.size(3) % 8 == 0 &&
         v.sizes() == k.sizes() && q.stride(3) == 1 && k.stride(3) == 1 && v.stride(3) == 1 &&
         card_use(q.device()) == CardUse::kernels;
}

/// How many queries a processor takes at a time, so that `work_step` comes every second or so: a
/// multiple of the 256 that LibTorch takes as a block, and enough for it to do so.
std::int64_t queries_at_once(const at::Tensor& q, const at::Tensor& k) {
  constexpr std::int64_t least = 768;
  constexpr double flops_at_once = 5e10;
  if (is_training() || !q.is_cpu() || q.numel() == 0) return q.size(1);
  const double flops = 4.0 * static_cast<double>(k.size(1)) * static_cast<double>(q.numel()) /
                       static_cast<double>(q.size(1));
  return std::max<std::int64_t>(1, std::llround(flops_at_once / flops / least)) * least;
}

at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  if (needs_wide_attention(q) && !prefers_flash(q, k, v)) return wide_attention(q, k, v);
  const at::Tensor queries = q.transpose(1, 2), keys = k.transpose(1, 2),
                   values = v.transpose(1, 2);
  const at::Tensor out =
      prefers_flash(q, k, v)
          ? std::get<0>(at::_scaled_dot_product_flash_attention(queries, keys, values))
          : at::scaled_dot_product_attention(queries, keys, values);
  return out.transpose(1, 2);
}

}  // namespace

at::Tensor dense_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  if (!is_training() && kernels_serve(q, k, v)) {
    for (const auto kernel : {dense_cpu::Kernel::tiles, dense_cpu::Kernel::vectors}) {
      if (dense_cpu::supports(kernel)) return dense_cpu::forward(q, k, v, kernel);
    }
  }
  if (prefers_blocked_attention(q, k, v)) return blocked_attention(q, k, v);
  const std::int64_t at_once = queries_at_once(q, k);
  // What is left behind the last whole part goes with it: LibTorch takes smaller blocks of few.
  if (q.size(1) < 2 * at_once) return attend(q, k, v);
  at::Tensor out = at::empty_like(q, at::MemoryFormat::Contiguous);
  for (std::int64_t first = 0; first < q.size(1);) {
    work_step();
    const std::int64_t left = q.size(1) - first, count = left < 2 * at_once ? left : at_once;
    out.narrow(1, first, count).copy_(attend(q.narrow(1, first, count), k, v));
    first += count;
  }
  return out;
}

}  // namespace oasis::nn
