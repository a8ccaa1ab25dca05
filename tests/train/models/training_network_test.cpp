#include "oasis/train/training_network.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <filesystem>

#include "../tiny_training.h"
#include "model/oasis/initialise_model.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::train {
namespace {

class TrainingNetworkTest : public test::FolderTest {
 protected:
  std::filesystem::path make_base(const model::ModelDescription& about) const {
    model::initialise_model_folder(folder_ / "base", about, 1);
    testing::wake_last_layer(folder_ / "base", "dit.safetensors", "head.head");
    return folder_ / "base";
  }

  const at::Tensor lq_ = testing::WavesSource().sample(0).lq.unsqueeze(0);
};

TEST_F(TrainingNetworkTest, TheSavedModelHasTheFitTheHeadMapAndTheTimestep) {
  model::ModelDescription about = testing::smallest_with_vae();
  about.encodes_lq = true;
  TrainingNetwork network(make_base(about));
  const at::Tensor encoded = network.project(lq_);
  EXPECT_GT(network.fit_projector({lq_}), 0.05);
  EXPECT_TRUE(at::equal(network.project(lq_), network.projector->forward(lq_)));
  EXPECT_LT(at::mse_loss(network.project(lq_), encoded).item<double>(),
            encoded.var().item<double>());

  const at::Tensor global = network.forward(lq_);
  nn::HeadMap map;
  map.window = {1, 3, 3};
  map.layers = {{"window", "intra"}};
  network.set_head_map(map);
  const at::Tensor routed = network.forward(lq_);
  EXPECT_FALSE(at::equal(routed, global));
  network.set_timestep(500, 0.25);
  const at::Tensor expected = network.forward(lq_);
  EXPECT_FALSE(at::equal(expected, routed));

  network.save(folder_ / "out");
  const TrainingNetwork saved(folder_ / "out");
  EXPECT_TRUE(at::equal(saved.forward(lq_), expected));
  EXPECT_TRUE(saved.about.trained);
  EXPECT_TRUE(model::projector_is_fit(folder_ / "out"));
  EXPECT_FALSE(model::projector_is_fit(folder_ / "base"));
}

TEST_F(TrainingNetworkTest, SavingNeverOverwritesAModel) {
  TrainingNetwork network(make_base(testing::smallest_model()));
  const std::string card = read_file("base/model.yaml");
  EXPECT_THAT(test::error_of([&] { network.save(folder_ / "base"); }),
              ::testing::HasSubstr("already exists"));
  EXPECT_EQ(read_file("base/model.yaml"), card);
}

TEST_F(TrainingNetworkTest, RefusesInvalidArguments) {
  TrainingNetwork network(make_base(testing::smallest_model()));
  const auto error_of_encoding = [&](at::IntArrayRef shape) {
    return test::error_of([&] { network.encode(at::zeros(shape)); });
  };
  EXPECT_THAT(error_of_encoding({1, 3, 5, 16, 16}), ::testing::HasSubstr("vae_encoder"));
  EXPECT_THAT(error_of_encoding({1, 3, 4, 16, 16}), ::testing::HasSubstr("[1, 3, 4, 16, 16]"));
  EXPECT_THROW(network.fit_projector({}), Error);
  EXPECT_THROW(network.set_head_map(nn::all_global(2, 2)), Error);
  EXPECT_THROW(network.set_timestep(1001, 0.5), Error);
  EXPECT_THROW(network.set_timestep(799, NAN), Error);
}

}  // namespace
}  // namespace oasis::train
