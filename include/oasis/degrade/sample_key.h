#pragma once

#include <cstdint>

namespace oasis::degrade {

/// What a sample's random numbers depend on, and nothing else: not on the worker, the rank, the
/// order of requests or what was drawn before.
struct SampleKey {
  std::uint64_t seed = 0;   ///< of the whole run
  std::uint32_t stage = 1;  ///< of training, 1 or 2; any number sets streams apart
  std::uint64_t uid = 0;    ///< global number of the sample, or (epoch << 32 | dataset index)
};

}  // namespace oasis::degrade
