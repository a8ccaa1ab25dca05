#include "model/full_size_model.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "model/bicubic_x4.h"
#include "model/oasis/initialise_model.h"
#include "support/folder_test.h"

namespace oasis::model {
namespace {

using FullSizeInput = test::FolderTest;

TEST_F(FullSizeInput, TakesThePlaceOfTheModelsOwnUpscaling) {
  torch::manual_seed(1);
  const at::Tensor lq = at::rand({1, 3, 5, 16, 20}) * 2 - 1;
  for (const bool encodes_lq : {false, true}) {
    ModelDescription about = mini_description();
    about.dit.layers = 1;
    about.encodes_lq = encodes_lq;
    if (!encodes_lq) about.projector = ProjectorMode::upsampled_8x;
    const auto folder = folder_ / (encodes_lq ? "encoder" : "projector");
    initialise_model_folder(folder, about, 1);
    const auto model = load_clip_model(folder, {});
    const auto full_size = at_full_size(*model);
    ASSERT_NE(full_size, nullptr);
    EXPECT_EQ(full_size->scale(), 1);
    const ClipRules lq_rules = model->rules(), rules = full_size->rules();
    EXPECT_EQ(rules.size_step, 16);
    EXPECT_EQ(rules.min_size, 4 * lq_rules.min_size);
    EXPECT_EQ(rules.tile_overlap, 4 * lq_rules.tile_overlap);
    EXPECT_EQ(rules.most_pixels, 16 * lq_rules.most_pixels);
    const at::Tensor expected = model->upscale(lq);
    EXPECT_GT(expected.std().item<double>(), 0.05);
    EXPECT_TRUE(at::allclose(full_size->upscale(bicubic_x4(lq)), expected, 0, 1e-5));
  }
}

TEST_F(FullSizeInput, IsNotForAProjectorOfTheLqSize) {
  initialise_model_folder(folder_ / "nano", nano_description(), 1);
  EXPECT_EQ(at_full_size(*load_clip_model(folder_ / "nano", {})), nullptr);
}

}  // namespace
}  // namespace oasis::model
