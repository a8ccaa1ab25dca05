#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>

#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"

// The compute and memory cost of running a pattern, including overhead beyond its selected pairs.
namespace oasis::nn {

/// Whether `pattern.pairs` differs from the count of its mask, as it does for a pattern that
/// chooses its keys by content.
bool disagrees_with_mask(const AttentionPattern& pattern, const TokenGrid& grid);

/// Returns the number of (query, key) pairs that a forward pass computes for this dtype and head
/// dim, including masked ones. For a built-in window it is an upper bound. A registered pattern's
/// own `attend` is not considered, but its `pairs` is returned if it `disagrees_with_mask`.
double computed_pairs(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                      at::ScalarType dtype, std::int64_t head_dim);

/// Returns an upper bound on the memory that the cached masks of these heads take on one device. It
/// excludes the tables of window patterns, which take about 2 MB at 1080p.
std::int64_t mask_cache_bytes(const HeadPatterns& heads, std::int64_t tokens);

}  // namespace oasis::nn
