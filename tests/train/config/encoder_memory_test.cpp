// The memory plans of a model that encodes its LQ frames.
#include <gtest/gtest.h>
#include <malloc.h>

#include <fstream>

#include "../tiny_training.h"
#include "core/memory.h"
#include "model/oasis/oasis_model.h"
#include "support/folder_test.h"
#include "train/memory_plan.h"

namespace oasis::train {
namespace {

using EncoderMemory = test::FolderTest;

TEST_F(EncoderMemory, TrainingCountsTheStartModelsEncoderUnlessItIsReplaced) {
  model::ModelDescription about = model::wan_1_3b_description();
  TrainConfig config;
  config.loss.latent = 0;
  const std::int64_t with_projector = plan_memory(about, config, 1).helpers;
  about.encodes_lq = true;
  constexpr double encoder_in_fp32 = 4 * 53.6e6;
  EXPECT_NEAR(static_cast<double>(plan_memory(about, config, 1).helpers - with_projector),
              encoder_in_fp32, 1e6);
  config.replaces_encoder = true;
  EXPECT_EQ(plan_memory(about, config, 1).helpers, with_projector);
}

TEST_F(EncoderMemory, InferenceCountsTheUpscaledClipAndTheActivations) {
  model::ModelDescription about = testing::smallest_with_vae();
  const auto cost = [&](bool encodes_lq) {
    about.encodes_lq = encodes_lq;
    const auto folder = folder_ / (encodes_lq ? "encoder" : "projector");
    model::initialise_model_folder(folder, about, 1);
    return model::OasisModel::load(folder, {})->latent_cost(5, 180, 320);
  };
  const std::int64_t upscaled = model::result_bytes({5, 180, 320});
  const std::int64_t activation = 4 * about.vae.dim * 720 * 1280;  // of four frames, in elements
  EXPECT_LT(cost(false).working_bytes, upscaled);
  const model::LatentCost encoded = cost(true);
  EXPECT_GT(encoded.working_bytes, upscaled + 3 * activation * 4);
  EXPECT_GE(encoded.largest_tensor, activation);
}

TEST_F(EncoderMemory, InferenceUsesWhatItPlans) {
  model::ModelDescription about = testing::smallest_model();
  about.decoder =
      model::decoder_from_text("{kind: wan_vae, dim: 32, num_res_blocks: 1}", about.vae);
  about.encodes_lq = true;
  model::initialise_model_folder(folder_ / "model", about, 1);
  const auto model = model::OasisModel::load(folder_ / "model", {});
  const at::NoGradGuard no_grad;
  const at::Tensor lq = at::rand({1, 3, 9, 48, 64});
  model->latent_of(lq.narrow(3, 0, 4));  // What is allocated only once does not count.
  malloc_trim(0);
  std::ofstream("/proc/self/clear_refs") << 5;  // resets the peak
  const std::int64_t before = process_memory("VmRSS");
  model->latent_of(lq);
  const auto used = static_cast<double>(process_memory("VmHWM") - before);
  const auto planned = static_cast<double>(model->latent_cost(9, 48, 64).working_bytes);
  RecordProperty("used_over_planned", std::to_string(used / planned));
  EXPECT_LT(used, 1.15 * planned);
  EXPECT_GT(used, 0.3 * planned);
}

}  // namespace
}  // namespace oasis::train
