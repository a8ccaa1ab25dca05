// Flash attention that passes over the key blocks of a list. A block of threads has one block of
// queries, a warp 32 of them, so that each fragment of keys and values is multiplied twice: loading
// one for 16 queries takes shared memory as long as the product. While the threads work on the
// scores the values arrive, while they work on the output the next keys. These are asked for after
// the softmax, not before: there would be no registers for their addresses.
#include "kernels/block_attention.h"

#include <device_intrinsics.h>

#include "kernels/mma_products.cuh"

namespace oasis::kernels {
namespace {

constexpr int kDim = kBlockHeadDim;
constexpr int kWarps = 4;
constexpr int kThreads = 32 * kWarps;
constexpr int kQueryTiles = kBlockTokens / kWarps / 16;  ///< of 16 queries, in each warp
constexpr float kLog2Scale = 0.08838834764F * kLog2E;    ///< log2(e) / sqrt(128)

/// Shared memory for all queries and kKeys keys and values.
template <int kKeys>
constexpr int kSharedBytes = (kBlockTokens + 2 * kKeys) * kDim * 2;

/// Starts loading keys or values `first`.. of a key block.
template <int kKeys, class Half>
OASIS_DEVICE void load_part(const SharedPtr<Half>& tile, const BlockAttention& call,
                            TokenView KeyPart::*operand, int key_block, int first) {
  int part = 0;
  for (; key_block >= call.parts[part].blocks; ++part) key_block -= call.parts[part].blocks;
  Rows<const Half> rows = rows_of_block<const Half>(call.parts[part].*operand);
  rows.first += (key_block * kBlockTokens + first) * rows.stride;
  load_rows<kDim, kKeys, kThreads>(tile, rows, kKeys);
  cp_async_commit();
}

template <class Half, int kKeys>
OASIS_KERNEL(kThreads, 2)
void block_attention_kernel(BlockAttention call) {
  const int query_block = block_index().x;
  const int row = query_block + (call.shared_lists ? 0 : block_index().y * call.query_blocks);
  const int* key_blocks = call.key_blocks + call.row_offsets[row];
  constexpr int kParts = kBlockTokens / kKeys;  // of a key block, one at a time
  const int steps = (call.row_offsets[row + 1] - call.row_offsets[row]) * kParts;
  const SharedPtr<Half> query_tile = shared_array<Half>(0, kBlockTokens * kDim);
  const SharedPtr<Half> key_tile = shared_array<Half>(kSharedBytes<0>, kKeys * kDim);
  const SharedPtr<Half> value_tile = shared_array<Half>(kSharedBytes<kKeys / 2>, kKeys * kDim);
  const auto load_step = [&](const SharedPtr<Half>& tile, TokenView KeyPart::*operand, int step) {
    load_part<kKeys>(tile, call, operand, key_blocks[step / kParts], step % kParts * kKeys);
  };

  const std::int64_t first_query = query_block * kBlockTokens;
  if (steps > 0) {
    Rows<const Half> queries = rows_of_block<const Half>(call.q);
    queries.first += first_query * queries.stride;
    load_rows<kDim, kBlockTokens, kThreads>(query_tile, queries, kBlockTokens);
    load_step(key_tile, &KeyPart::k, 0);
  }
  const int warp_query = warp_index() * 16 * kQueryTiles;
  RunningSoftmax softmax[kQueryTiles];
  float output[kQueryTiles][kDim / 8][4] = {};
  for (int step = 0; step < steps; ++step) {
    cp_async_wait<0>();
    syncthreads();  // the keys are there, nobody reads value_tile any more
    load_step(value_tile, &KeyPart::v, step);
    float s[kQueryTiles][kKeys / 8][4] = {};
    multiply_by_channels<kDim>(s, query_tile + warp_query * kDim, key_tile);
    cp_async_wait<0>();
    syncthreads();  // the values are there, nobody reads key_tile any more
    OASIS_UNROLL
    for (int m = 0; m < kQueryTiles; ++m) {
      softmax[m].add(s[m], output[m], kLog2Scale, [](int, int, int) { return true; });
    }
    if (step + 1 < steps) load_step(key_tile, &KeyPart::k, step + 1);
    multiply_by_tokens<kDim>(output, s, value_tile);
  }

  const Rows<Half> outputs = rows_of_block<Half>(call.o);
  OASIS_UNROLL
  for (int m = 0; m < kQueryTiles; ++m) {
    float factor[2];
    softmax[m].finish(factor);
    OASIS_UNROLL
    for (int half = 0; half < 2; ++half) {
      const std::int64_t query = first_query + warp_query + 16 * m + 8 * half + lane_index() / 4;
      store_row<kDim>(outputs.at(query), output[m], half, factor[half]);
    }
  }
}

}  // namespace

void block_attention(const BlockAttention& call, Stream stream) {
  with_half(call.element, [&](auto type) {
    using Half = typename decltype(type)::Type;
    // Two blocks of threads are to fit a multiprocessor, and one may have nearly all it has.
    const bool large = call.shared_bytes >= 2 * kSharedBytes<64>;
    launch("block_attention", {call.query_blocks, call.heads, 1}, kThreads,
           large ? kSharedBytes<64> : kSharedBytes<32>, stream,
           large ? block_attention_kernel<Half, 64> : block_attention_kernel<Half, 32>, call);
  });
}

}  // namespace oasis::kernels
