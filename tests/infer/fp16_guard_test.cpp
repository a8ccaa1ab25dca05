#include <ATen/ATen.h>
#include <gmock/gmock.h>

#include "oasis/model/clip_model.h"
#include "support/paths.h"

namespace oasis::infer {
namespace {

TEST(Fp16Overflow, GuardsLoadedNetworks) {
  const auto student = [](at::ScalarType precision) {
    return model::load_clip_model(test::source_dir() + "/models/oasis-student",
                                  {at::kCPU, precision});
  };
  const at::Tensor lq = 1e6 * at::rand({1, 3, 1, 4, 4});
  ::testing::internal::CaptureStderr();
  EXPECT_TRUE(student(at::kHalf)->upscale(lq).allclose(student(at::kFloat)->upscale(lq)));
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::HasSubstr("oasis-student overflows in fp16"));
}

}  // namespace
}  // namespace oasis::infer
