#include "nn/attention/mask/tile_mask.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <c10/core/InferenceMode.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/work_step.h"
#include "kernels/masked_attention.h"
#include "nn/attention/mask/block_finder.h"

namespace oasis::nn {
namespace {

using kernels::kMaskTile;
static_assert(kMaskTile == KeyFinder::kMostQueries);

/// A table that stores each distinct row once. Most masks consist of a few repeated rows.
template <class Word>
class RowPool {
 public:
  using Row = std::array<Word, kMaskTile>;

  int index_of(const Row& row) {
    if (last_ == nullptr || last_->first != row) {
      last_ = &*rows_.try_emplace(row, static_cast<int>(rows_.size())).first;
    }
    return last_->second;
  }

  std::size_t bytes() const { return rows_.size() * sizeof(Row); }

  std::vector<Row> rows() const {
    std::vector<Row> table(rows_.size());
    for (const auto& [row, index] : rows_) table[static_cast<std::size_t>(index)] = row;
    return table;
  }

 private:
  struct Hash {
    std::size_t operator()(const Row& row) const {
      return std::hash<std::string_view>()({reinterpret_cast<const char*>(row.data()), sizeof row});
    }
  };

  std::unordered_map<Row, int, Hash> rows_;
  const std::pair<const Row, int>* last_ = nullptr;
};

/// Transposes 64x64 bits by exchanging the off-diagonal quarters of ever smaller squares.
void transpose_bits(std::array<std::uint64_t, kMaskTile>& words) {
  std::uint64_t left = 0xFFFFFFFFU;
  for (std::size_t half = 32; half > 0; half /= 2, left ^= left << half) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      if ((i & half) != 0) continue;
      const std::uint64_t differing = ((words[i] >> half) ^ words[i + half]) & left;
      words[i] ^= differing << half;
      words[i + half] ^= differing;
    }
  }
}

struct TileTables {
  std::vector<int> own, first_step = {0}, steps;
  RowPool<int> offsets;
  RowPool<std::uint64_t> bits;  ///< one word per key; transposed later to one word per query

  std::int64_t bytes() const {
    return static_cast<std::int64_t>(sizeof(int) * (own.size() + first_step.size() + steps.size()) +
                                     offsets.bytes() + bits.bytes());
  }

  void add_tile(TokenSpan queries, const std::vector<AttendedKey>& keys) {
    own.insert(own.end(), queries.begin(), queries.end());
    own.resize(first_step.size() * kMaskTile, -1);
    for (std::size_t first = 0; first < keys.size(); first += kMaskTile) {
      decltype(offsets)::Row distances{};
      decltype(bits)::Row words{};
      for (std::size_t j = 0; j < std::min(words.size(), keys.size() - first); ++j) {
        distances[j] = static_cast<int>(keys[first + j].token - keys[first].token);
        words[j] = keys[first + j].queries;
      }
      steps.insert(steps.end(), {static_cast<int>(keys[first].token), offsets.index_of(distances),
                                 bits.index_of(words)});
    }
    first_step.push_back(static_cast<int>(steps.size() / 3));
  }
};

/// The queries of each tile.
using QueryTiles = std::vector<at::Tensor>;

/// Finds the keys of the tiles in parallel, and calls `visit(queries, keys)` for each tile in
/// order. Stops and returns false as soon as `visit` returns false.
template <class Visit>
bool visit_tiles(const KeyFinder& finder, const QueryTiles& tiles, const Visit& visit) {
  std::vector<std::vector<AttendedKey>> keys(static_cast<std::size_t>(2 * at::get_num_threads()));
  for (std::size_t first = 0; first < tiles.size(); first += keys.size()) {
    work_step();
    keys.resize(std::min(keys.size(), tiles.size() - first));
    at::parallel_for(0, std::ssize(keys), 1, [&](std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) finder.find(indices_of(tiles[first + i]), keys[i]);
    });
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!visit(indices_of(tiles[first + i]), keys[i])) return false;
    }
  }
  return true;
}

}  // namespace

TileMask::TileMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                   std::int64_t cache_bytes, bool transposed)
    : grid_(grid), device_(device) {
  const c10::InferenceMode usable_in_training(false);
  const BlockFinder finder(pattern, grid, transposed);
  // Try three tilings and keep the one with the fewest steps. Boxes share the most keys, but may
  // leave tiles partly empty. Splitting the concatenated boxes fills the tiles. Splitting the
  // tokens in grid order never takes more steps than a block-sparse kernel would.
  const QueryTiles boxes = finder.split(kMaskTile, kMaskTile);
  std::unique_ptr<TileTables> best;
  for (const QueryTiles& tiles : {boxes, at::cat(boxes).split(kMaskTile),
                                  at::arange(grid.count(), at::kLong).split(kMaskTile)}) {
    auto tables = std::make_unique<TileTables>();
    const bool better = visit_tiles(finder.keys(), tiles, [&](TokenSpan queries, const auto& keys) {
      tables->add_tile(queries, keys);
      return tables->bytes() <= cache_bytes && (!best || tables->steps.size() < best->steps.size());
    });
    if (better) best = std::move(tables);
  }
  if (!best) return;
  const auto upload = [device](const auto& table) {
    const at::ArrayRef<int> words(reinterpret_cast<const int*>(table.data()),
                                  std::span(table).size_bytes() / sizeof(int));
    return at::tensor(words, at::kInt).to(device);
  };
  auto bits = best->bits.rows();
  for (auto& words : bits) transpose_bits(words);
  tables_ = {upload(best->own), upload(best->first_step), upload(best->steps),
             upload(best->offsets.rows()), upload(bits)};
  bytes_ = best->bytes();
  computed_pairs_ = std::int64_t{best->first_step.back()} * kMaskTile * kMaskTile;
}

}  // namespace oasis::nn
