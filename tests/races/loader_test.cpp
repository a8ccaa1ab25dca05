#include <ATen/ops/empty.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>

#include "data/sample_loader.h"

namespace oasis::data {
namespace {

constexpr std::uint64_t kFailingSample = 7;

/// A sample source with varying delays, so that samples finish out of order.
class NumberedSamples : public SampleSource {
 public:
  TrainingSample sample(std::uint64_t uid) const override {
    std::this_thread::sleep_for(std::chrono::milliseconds(uid % 3 == 0 ? 4 : 1));
    if (uid == kFailingSample) throw std::runtime_error("sample");
    TrainingSample made;
    made.uid = uid;
    made.hq = at::empty({1}, at::kUInt64);
    *static_cast<std::uint64_t*>(made.hq.mutable_data_ptr()) = uid;
    made.origin = "the clip with the number " + std::to_string(uid);
    return made;
  }
  std::size_t epoch_size() const override { return 100; }
};

// The loader is destroyed while its workers are busy.
TEST(LoaderRaces, SamplesAndFailuresArriveInOrder) {
  SampleLoader loader(std::make_shared<NumberedSamples>(), [](std::uint64_t n) { return n; },
                      {.threads = 4, .ahead = 8});
  for (std::uint64_t n = 0; n < 60; ++n) {
    if (n == kFailingSample) {
      EXPECT_THROW(loader.next(), std::runtime_error);
      continue;
    }
    const TrainingSample sample = loader.next();
    EXPECT_EQ(*static_cast<const std::uint64_t*>(sample.hq.const_data_ptr()), n);
    EXPECT_TRUE(sample.origin.ends_with(std::to_string(n)));
  }
}

}  // namespace
}  // namespace oasis::data
