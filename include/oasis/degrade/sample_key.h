#pragma once

#include <cstdint>

namespace oasis::degrade {

/// Identifies a training sample, and seeds all of its random numbers. They thus do not depend on
/// the worker thread, the rank, the order of requests or earlier samples.
struct SampleKey {
  std::uint64_t seed = 0;   ///< the seed of the whole run
  std::uint32_t stage = 1;  ///< training stage, 1 or 2; any other value gives its own random stream
  std::uint64_t uid = 0;    ///< global number of the sample, or (epoch << 32 | dataset index)
};

}  // namespace oasis::degrade
