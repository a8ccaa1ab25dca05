#include "flow/correlation.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include "../../flow/lookup_positions.h"
#include "mocked_gpu.h"

namespace oasis::flow {
namespace {

TEST(CorrelationOnGpu, PatchesGiveTheValuesOfTheCpusWholeVolume) {
  const at::Tensor maps = at::randn({2, 2, 24, 17, 27}), on_gpu = maps.to(test::mocked_gpu());
  const Correlation whole(maps[0], maps[1], /*levels=*/4, /*radius=*/4, /*most_bytes=*/1 << 30);
  const Correlation patches(on_gpu[0], on_gpu[1], /*levels=*/4, /*radius=*/4, /*most_bytes=*/0);
  for (const std::string& kind : test::kFlowKinds) {
    const at::Tensor coords = test::lookup_positions(kind, 2, 17, 27);
    const at::Tensor result = patches.lookup(coords.to(on_gpu.device())).cpu();
    EXPECT_LT((result - whole.lookup(coords)).abs().max().item<double>(), 1e-4) << kind;
  }
}

}  // namespace
}  // namespace oasis::flow
