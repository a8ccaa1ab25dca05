// The kernels of dense attention for processors with AVX512-BF16. Every header stands before the
// compiler is switched to the instruction set, so that nothing from them is compiled for it.
#include <limits>

#include "core/matrix_registers.h"
#include "nn/attention/dense_attention_kernel.h"

#if defined(__x86_64__)
#include <immintrin.h>

#pragma GCC push_options
#pragma GCC target("avx512f,avx512dq,avx512bw,avx512vl,avx512bf16,fma,f16c,amx-tile,amx-bf16")
#define OASIS_VECTOR_BYTES 64

namespace oasis::nn::dense_cpu {
namespace {

#include "nn/attention/attention_vectors.inl"

/// The words of a panel side by side.
using PanelLanes = Lanes<Word, static_cast<int>(kPanel * sizeof(Word))>;

/// Products are exact, sums in float.
OASIS_INLINE Vec<float> multiply_add(Vec<Word> a, Vec<Word> b, Vec<float> sum) {
  return reinterpret_cast<Vec<float>>(_mm512_dpbf16_ps(
      reinterpret_cast<__m512>(sum), reinterpret_cast<__m512bh>(a), reinterpret_cast<__m512bh>(b)));
}

OASIS_INLINE Vec<Word> join(Vec<float> first, Vec<float> second) {
  const auto apart = reinterpret_cast<__m512i>(
      _mm512_cvtne2ps_pbh(reinterpret_cast<__m512>(second), reinterpret_cast<__m512>(first)));
  typedef std::int16_t Shorts __attribute__((vector_size(64)));
  constexpr Shorts alternate = {0, 16, 1, 17, 2,  18, 3,  19, 4,  20, 5,  21, 6,  22, 7,  23,
                                8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31};
  return reinterpret_cast<Vec<Word>>(
      _mm512_permutexvar_epi16(reinterpret_cast<__m512i>(alternate), apart));
}

/// The words of kPanel channels of two tokens, the second of which may be absent (0).
OASIS_INLINE PanelLanes::Vec join_values(const c10::BFloat16* const* tokens, std::int64_t d) {
  typedef std::uint16_t Shorts __attribute__((vector_size(2 * kPanel)));
  typedef std::uint32_t Longs __attribute__((vector_size(4 * kPanel)));
  const auto first = load<Shorts>(tokens[0] + d);
  const auto second = tokens[1] != nullptr ? load<Shorts>(tokens[1] + d) : Shorts{};
  return reinterpret_cast<PanelLanes::Vec>(__builtin_convertvector(first, Longs) |
                                           __builtin_convertvector(second, Longs) << 16);
}

constexpr float kLogOfTwo = 1.44269504088896341F;  ///< arguments of `power` per logit

/// 2^x for x <= 0, -infinity included; NaN stays NaN. 2^f on [0, 1) is the cubic of the least
/// relative error (Remez), 3e-6, among those that are 1 at 0.
OASIS_INLINE Vec<float> power(Vec<float> x) {
  using V = Vec<float>;
  const auto f =
      reinterpret_cast<V>(_mm512_maskz_reduce_ps(0xffff, reinterpret_cast<__m512>(x), 0x9));
  V y = f * 1.342668429e-2F + 5.224247419e-2F;
  y = y * f + 2.412802048e-1F;
  y = y * f + 6.930448449e-1F;
  y = y * f + 1.0F;
  return reinterpret_cast<V>(
      _mm512_maskz_scalef_ps(0xffff, reinterpret_cast<__m512>(y), reinterpret_cast<__m512>(x)));
}

#include "nn/attention/dense_attention_panels.inl"
//
#include "nn/attention/dense_attention_tiles.inl"

/// The tokens first .. of one head as words of their channels; `count` exist.
OASIS_INLINE GridRow<const Word> words_of(const Tokens<const c10::BFloat16>& x, const Place& place,
                                          std::int64_t count) {
  return {reinterpret_cast<const Word*>(x.at(place.batch, place.first, place.head)),
          x.token_stride / kPerWord, count};
}

/// Keys and values of blocks as the products want them.
template <class Products>
void pack(const Args& args, Span key_blocks) {
  const auto& shape = args.shape;
  for (auto i = key_blocks.first; i < key_blocks.end; ++i) {
    const Place place(shape, args.first_head, i, shape.key_blocks(), kKeys);
    const auto count = kKeys < shape.keys - place.first ? kKeys : shape.keys - place.first;
    Word* to = args.packed + i * 2 * shape.packed_block();
    Products::pack_keys(words_of(args.k, place, count), shape.words(), to);
    Products::pack_values(
        {args.v.at(place.batch, place.first, place.head), args.v.token_stride, count}, shape.dim,
        to + shape.packed_block());
  }
}

/// The arrays of a block of queries.
struct BlockMemory {
  Word* queries;
  float *pairs, *sums, *greatest, *decay, *total;

  BlockMemory(const Workspace& space, float* memory)
      : queries(reinterpret_cast<Word*>(memory)),
        pairs(memory + space.queries),
        sums(pairs + space.pairs),
        greatest(sums + space.sums),
        decay(greatest + kQueries),
        total(decay + kQueries) {}
};

/// Logits of `count` keys to weights exp(scale (logit - greatest)) in place, as words of two keys;
/// total[lane] = total * decay + their sum.
OASIS_INLINE void weigh(std::int64_t count, float factor, const BlockMemory& m) {
  for (std::int64_t lane = 0; lane < kQueries; lane += Lanes<float>::count) {
    const auto greatest = load<Vec<float>>(m.greatest + lane);
    auto sum = Vec<float>{};
    float* at = m.pairs + lane;
    const auto weight = [&](std::int64_t key) __attribute__((always_inline)) {
      const auto below = load<Vec<float>>(at + key * kQueries) - greatest;
      const auto result = power(below * factor);
      sum += result;
      return result;
    };
    std::int64_t key = 0;
    for (; key + 1 < count; key += 2) {
      const auto first = weight(key), second = weight(key + 1);
      store(at + key / 2 * kQueries, join(first, second));
    }
    if (key < count) store(at + key / 2 * kQueries, join(weight(key), Vec<float>{}));
    store(m.total + lane,
          load<Vec<float>>(m.total + lane) * load<Vec<float>>(m.decay + lane) + sum);
  }
}

/// The queries of a block, channel by channel; absent ones 0.
OASIS_INLINE void start_block(const Args& args, const Place& place, const BlockMemory& m) {
  const auto& shape = args.shape;
  const auto queries = words_of(args.q, place, shape.queries - place.first);
  for (std::int64_t i = 0; i < kQueries; i += kPanel) {
    transpose_columns<PanelLanes>(queries, i, shape.words(), m.queries + i, kQueries);
  }
  for (std::int64_t i = 0; i < shape.dim * kQueries; ++i) m.sums[i] = 0;
  for (std::int64_t i = 0; i < kQueries; ++i) {
    m.greatest[i] = std::numeric_limits<float>::lowest();
    m.total[i] = 0;
  }
}

/// Adds the span of keys from `begin` on to a block of queries, with the running maximum and sum of
/// FlashAttention (Dao et al., arXiv 2205.14135). `head` is the packed keys and values.
template <class Products>
void add_span(const Shape& shape, const Word* head, std::int64_t begin, const BlockMemory& m) {
  const auto factor = static_cast<float>(shape.scale) * kLogOfTwo;
  const Word* packed = head + begin / kKeys * 2 * shape.packed_block();
  for (auto first = begin; first < begin + kSpan && first < shape.keys; first += kKeys) {
    const auto count = kKeys < shape.keys - first ? kKeys : shape.keys - first;
    // What weights under the former maximum are worth now.
    for (std::int64_t i = 0; i < kQueries; ++i) m.decay[i] = m.greatest[i];
    Products::find_logits(packed, m.queries, shape.words(), count, m.pairs, m.greatest);
    for (std::int64_t i = 0; i < kQueries; i += Lanes<float>::count) {
      const auto fall = load<Vec<float>>(m.decay + i) - load<Vec<float>>(m.greatest + i);
      store(m.decay + i, power(fall * factor));
    }
    weigh(count, factor, m);
    Products::add_values(packed + shape.packed_block(), reinterpret_cast<Word*>(m.pairs),
                         (count + 1) / 2, shape.dim, m.decay, m.sums);
    packed += 2 * shape.packed_block();
  }
}

OASIS_INLINE void finish_block(const Args& args, const Place& place, const BlockMemory& m) {
  const auto& shape = args.shape;
  for (std::int64_t i = 0; i < kQueries; ++i) m.total[i] = 1 / m.total[i];
  for (std::int64_t i = 0; i < kQueries; i += kLanes) {
    transpose_out(m.sums + i, m.total + i, i, shape.dim,
                  GridRow<c10::BFloat16>{args.out.at(place.batch, place.first, place.head),
                                         args.out.token_stride, shape.queries - place.first},
                  kQueries);
  }
}

template <class Products>
void attend(const Args& args, Span query_blocks, float* memory) {
  const Products products(args.shape);
  const auto& shape = args.shape;
  const Workspace space(shape);
  const auto blocks = shape.query_blocks();
  for (auto first = query_blocks.first, end = first; first < query_blocks.end; first = end) {
    const auto head = first / blocks;
    while (end < query_blocks.end && end < first + kGroup && end / blocks == head) ++end;
    for (std::int64_t key = 0; key < shape.keys; key += kSpan) {
      for (auto i = first; i < end; ++i) {
        const Place place(shape, args.first_head, i, blocks, kQueries);
        const BlockMemory m(space, memory + (i - first) * space.all);
        if (key == 0) start_block(args, place, m);
        add_span<Products>(shape, args.packed + head * shape.packed_head(), key, m);
        if (key + kSpan >= shape.keys) finish_block(args, place, m);
      }
    }
  }
}

}  // namespace

Passes vector_passes() { return {&pack<VectorProducts>, &attend<VectorProducts>}; }
Passes tile_passes() { return {&pack<TileProducts>, &attend<TileProducts>}; }

}  // namespace oasis::nn::dense_cpu

#pragma GCC pop_options
#endif
