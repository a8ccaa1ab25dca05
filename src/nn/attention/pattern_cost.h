#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>

#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"

// What executing a pattern costs beyond the pairs of its mask.
namespace oasis::nn {

/// The (query, key) pairs that a forward pass computes for such heads, masked ones included. For a
/// built-in window it is an upper bound. A registered pattern's own `attend` is not considered.
double computed_pairs(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                      at::ScalarType dtype, std::int64_t head_dim);

/// An upper bound of the memory in which a device caches the masks of these heads, apart from
/// the tables of windows, which take about 2 MB at 1080p.
std::int64_t mask_cache_bytes(const HeadPatterns& heads, std::int64_t tokens);

}  // namespace oasis::nn
