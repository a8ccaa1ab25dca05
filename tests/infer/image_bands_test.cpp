#include "infer/image_bands.h"

#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "model/bicubic/bicubic_model.h"

namespace oasis::infer {
namespace {

/// Only an image of two megapixels has several bands, and it would take seconds at scale 4.
struct BicubicX2 final : model::BicubicModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    return at::upsample_bicubic2d(lq[0], {2 * lq.size(3), 2 * lq.size(4)}, false).unsqueeze(0);
  }
  model::ClipRules rules() const override {
    model::ClipRules rules = BicubicModel::rules();
    rules.scale = 2;
    return rules;
  }
};

TEST(ImageBands, GiveTheWholePicture) {
  BicubicX2 bicubic;
  const auto model = make_scene_model(bicubic, {});
  const at::Tensor image = at::rand({3, 240, 9000});
  UpscaleSettings settings;
  settings.output = {18000, 480};
  ImageBands bands(*model, bicubic.rules(), image, settings);
  const at::Tensor expected =
      bicubic.upscale((image * 2 - 1).view({1, 3, 1, 240, 9000})).add_(1).mul_(0.5).clamp_(0, 1);
  std::int64_t row = 0, pieces = 0;
  for (at::Tensor rows = bands.next(); rows.defined(); rows = bands.next(), ++pieces) {
    ASSERT_TRUE(rows.equal(expected[0].squeeze(1).narrow(1, row, rows.size(1)))) << row;
    row += rows.size(1);
  }
  EXPECT_EQ(row, 480);
  EXPECT_GT(pieces, 1);
}

}  // namespace
}  // namespace oasis::infer
