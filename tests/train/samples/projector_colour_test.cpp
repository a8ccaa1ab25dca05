#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>
#include <torch/types.h>

#include <vector>

#include "../forked_programs.h"
#include "model/oasis/network.h"
#include "support/paths.h"

namespace oasis::train {
namespace {

using FittedProjector = testing::ForkingTest;

TEST_F(FittedProjector, KeepsAColourInTheFrameThatHasIt) {
  std::filesystem::copy(test::source_dir() + "/models/wan-mini", folder_ / "base");
  ASSERT_EQ(shell_forked("oasis-train --config mini-stage1.yaml --set start=base --ridge 32"), 0)
      << said();
  const auto network = model::Network::load(folder_ / "base");
  const auto& decoder = dynamic_cast<const model::FramewiseDecoder&>(*network.decoder);
  const at::Tensor grey = at::zeros({1, 3, 5, 16, 16});
  const at::Tensor of_grey = decoder.to_frames(network.project(grey));
  for (const std::vector<float>& rgb : {std::vector{0.4F, -0.2F, -0.2F}, {0.0F, 0.4F, -0.4F}}) {
    const at::Tensor colour = at::tensor(rgb);
    for (std::int64_t t = 1; t < 5; ++t) {
      const at::Tensor lq = grey.clone();
      lq[0].select(1, t).copy_(colour.view({3, 1, 1}));
      const at::Tensor change = decoder.to_frames(network.project(lq)) - of_grey;
      const at::Tensor kept = change[0].select(1, t).mean({1, 2}).dot(colour) / colour.dot(colour);
      EXPECT_GE(kept.item<double>(), 0.98) << "frame " << t;
    }
  }
}

}  // namespace
}  // namespace oasis::train

#endif
