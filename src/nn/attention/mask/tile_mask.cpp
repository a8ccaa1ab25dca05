#include "nn/attention/mask/tile_mask.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <vector>

#include "kernels/masked_attention.h"
#include "nn/attention/mask/block_finder.h"
#include "oasis/core/log.h"

namespace oasis::nn {
namespace {

using kernels::kMaskTile;

/// A table of rows in which each distinct row is stored once. Most masks repeat a few.
template <std::size_t kWidth>
class RowPool {
 public:
  using Row = std::array<std::uint32_t, kWidth>;

  int index_of(const Row& row) {
    return rows_.try_emplace(row, static_cast<int>(rows_.size())).first->second;
  }

  std::size_t size() const { return rows_.size() * kWidth; }

  std::vector<int> values() const {
    std::vector<int> table(size());
    for (const auto& [row, index] : rows_) {
      std::ranges::copy(row, table.begin() + index * static_cast<std::ptrdiff_t>(kWidth));
    }
    return table;
  }

 private:
  std::map<Row, int> rows_;
};

struct TileTables {
  std::vector<int> own, first_step = {0}, steps;
  RowPool<kMaskTile> offsets;
  RowPool<std::size_t{2} * kMaskTile> bits;

  std::int64_t bytes() const {
    return static_cast<std::int64_t>(sizeof(int) * (own.size() + first_step.size() + steps.size() +
                                                    offsets.size() + bits.size()));
  }

  void add_tile(const MaskBlock& block) {
    const auto* queries = block.queries.const_data_ptr<std::int64_t>();
    for (std::int64_t i = 0; i < kMaskTile; ++i) {
      own.push_back(i < block.queries.numel() ? static_cast<int>(queries[i]) : -1);
    }
    for (std::int64_t key = 0; key < block.keys.numel(); key += kMaskTile) add_step(block, key);
    first_step.push_back(static_cast<int>(steps.size() / 3));
  }

  void add_step(const MaskBlock& block, std::int64_t first_key) {
    const auto width = static_cast<std::size_t>(block.keys.numel());
    const auto first = static_cast<std::size_t>(first_key);
    const std::size_t count = std::min<std::size_t>(kMaskTile, width - first);
    const auto* keys = block.keys.const_data_ptr<std::int64_t>() + first;
    const bool* mask = block.mask.defined() ? block.mask.const_data_ptr<bool>() + first : nullptr;
    decltype(offsets)::Row distances{};
    decltype(bits)::Row words{};
    for (std::size_t j = 0; j < count; ++j) {
      distances[j] = static_cast<std::uint32_t>(keys[j] - keys[0]);
    }
    for (std::size_t i = 0, end = static_cast<std::size_t>(block.queries.numel()); i < end; ++i) {
      for (std::size_t j = 0; j < count; ++j) {
        const bool kept = mask == nullptr || mask[i * width + j];
        words[2 * i + j / 32] |= static_cast<std::uint32_t>(kept) << (j % 32);
      }
    }
    steps.insert(steps.end(),
                 {static_cast<int>(keys[0]), offsets.index_of(distances), bits.index_of(words)});
  }
};

}  // namespace

TileMask::TileMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                   std::int64_t cache_bytes, bool transposed)
    : grid_(grid), device_(device) {
  const c10::InferenceMode usable_in_training(false);
  const BlockFinder finder(pattern, grid, transposed);
  TileTables tiles;
  for (const at::Tensor& queries : finder.split(kMaskTile, kMaskTile)) {
    tiles.add_tile(finder.block(queries));
    if (tiles.bytes() <= cache_bytes) continue;
    log::warn(
        "attention pattern '{}' is too irregular for the CUDA kernel on a {}x{}x{} grid: its tiles "
        "exceed {} MiB, so it runs more slowly with LibTorch's operators",
        pattern_name(pattern.name()), grid.frames, grid.rows, grid.cols, cache_bytes >> 20);
    return;
  }
  const auto upload = [device](const std::vector<int>& table) {
    return at::tensor(table, at::kInt).to(device);
  };
  tables_ = {upload(tiles.own), upload(tiles.first_step), upload(tiles.steps),
             upload(tiles.offsets.values()), upload(tiles.bits.values())};
  bytes_ = tiles.bytes();
  computed_pairs_ = std::int64_t{tiles.first_step.back()} * kMaskTile * kMaskTile;
}

}  // namespace oasis::nn
