#pragma once

#include <ATen/Parallel.h>

#include <algorithm>
#include <cstdint>

#include "core/work_step.h"

namespace oasis::nn {

/// As `at::parallel_for` over `blocks` blocks of queries that take `block_flops` each, but in parts
/// that take a fraction of a second, with a `work_step` between them.
template <class Work>
void for_query_blocks(std::int64_t blocks, std::int64_t block_flops, const Work& work) {
  constexpr std::int64_t thread_flops = 30'000'000'000, least = 8;
  const std::int64_t part = std::max(least, thread_flops / block_flops) * at::get_num_threads();
  for (std::int64_t first = 0; first < blocks; first += part) {
    if (first > 0) work_step();
    at::parallel_for(first, std::min(first + part, blocks), 1, work);
  }
}

}  // namespace oasis::nn
