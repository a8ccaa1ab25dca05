// Eq. 4 is implemented once: training, routing and inference all call Network::restore.
#include <ATen/record_function.h>
#include <gtest/gtest.h>
#include <torch/types.h>

#include <memory>
#include <string_view>

#include "../tiny_training.h"
#include "oasis/routing/routing_model.h"
#include "support/temporary_folder.h"
#include "train/kinds/run_kind.h"
#include "train/train_config.h"

namespace oasis::train {
namespace {

/// Returns how often `action` calls `Network::restore`, counted by its LibTorch profiler scope.
template <typename Action>
int restore_calls(const Action& action) {
  static int calls = 0;
  const auto count = [](const at::RecordFunction& scope) -> std::unique_ptr<at::ObserverContext> {
    calls += std::string_view(scope.name()) == "oasis::restore" ? 1 : 0;
    return nullptr;
  };
  const auto handle = at::addThreadLocalCallback(
      at::RecordFunctionCallback(count).scopes({at::RecordScope::USER_SCOPE}));
  calls = 0;
  action();
  at::removeCallback(handle);
  return calls;
}

TEST(OneStep, TrainingRoutingAndInferenceCallTheSameFunction) {
  const test::TemporaryFolder temporary;
  const auto folder = temporary.path() / "model";
  model::initialise_model_folder(folder, testing::smallest_with_vae(), 1);
  testing::wake_last_layer(folder, "dit.safetensors", "head.head");
  const data::TrainingSample sample = testing::WavesSource().sample(0);
  const at::Tensor lq = sample.lq.unsqueeze(0), hq = sample.hq.unsqueeze(0);
  const at::Tensor expected = model::Network::load(folder).forward(lq);

  at::Tensor video;
  TrainConfig config;
  config.start = folder;
  config.head_map = "all_global";
  const ModelInTraining training = config.kind->make_model(config, at::kCPU, {});
  EXPECT_EQ(restore_calls([&] { video = training.pass({lq, hq}).output.video; }), 1);
  EXPECT_TRUE(at::allclose(video, expected, 1e-4, 1e-4));

  const auto upscaler = model::load_clip_model(folder, {});
  EXPECT_EQ(restore_calls([&] { video = upscaler->upscale(lq); }), 1);
  EXPECT_TRUE(at::allclose(video, expected, 1e-4, 1e-4));

  const routing::RoutingModel router(folder, {});
  EXPECT_EQ(restore_calls([&] { router.score(lq); }), 1);
}

}  // namespace
}  // namespace oasis::train
