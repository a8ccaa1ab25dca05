#include "infer/image_bands.h"

#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "model/bicubic/bicubic_model.h"

namespace oasis::infer {
namespace {

TEST(ImageBands, GiveTheWholePicture) {
  model::BicubicModel bicubic;
  const auto model = make_scene_model(bicubic, {});
  const at::Tensor image = at::rand({3, 240, 9000});
  UpscaleSettings settings;
  settings.output = {36000, 960};
  ImageBands bands(*model, bicubic.rules(), image, settings);
  const at::Tensor expected =
      bicubic.upscale((image * 2 - 1).view({1, 3, 1, 240, 9000})).add_(1).mul_(0.5).clamp_(0, 1);
  std::int64_t row = 0, pieces = 0;
  for (at::Tensor rows = bands.next(); rows.defined(); rows = bands.next(), ++pieces) {
    ASSERT_TRUE(rows.equal(expected[0].squeeze(1).narrow(1, row, rows.size(1)))) << row;
    row += rows.size(1);
  }
  EXPECT_EQ(row, 960);
  EXPECT_GT(pieces, 1);
}

}  // namespace
}  // namespace oasis::infer
