// Adapters, buffers, a LoRA run and hashes of a model's settings, as release b5350ce6 wrote them.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <map>
#include <string>

#include "checkpoint/safetensors.h"
#include "released.h"

namespace oasis::compat {
namespace {

class WithAdapters : public Released {
 protected:
  WithAdapters() {
    fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
    set_times(folder_);
  }

  /// Checks the stored run `name`: its final model gives the stored frames, its checkpoint can
  /// upscale, and resuming reaches the final model. Commands are `program` + "train" or "infer".
  void expect_run_works(const std::string& program, const std::string& name) {
    const auto upscale = [&](const std::string& model, const std::string& output) {
      EXPECT_TRUE(
          succeeds(fmt::format("{}infer clips/a.mkv {} --model {} --codec ffv1 --color-fix none "
                               "--no-stabilise --precision fp32 --device cpu --threads 1",
                               program, output, model)));
      return folder_ / output;
    };
    const fs::path released = folder_ / (name + ".mkv");
    EXPECT_LT(difference(upscale(name + "_result", "result.mkv"), released).of_a_frame, 0.2);

    const fs::path halfway = upscale(name + "/model", "halfway.mkv");
    EXPECT_GT(difference(halfway, released).of_a_frame, 1);
    const fs::path checkpoint = upscale(name + "/checkpoints/step-00000002", "checkpoint.mkv");
    EXPECT_LT(difference(checkpoint, halfway).of_a_frame, 0.2);

    // This call is not forked, so that each program also starts normally.
    ASSERT_EQ(shell(fmt::format("{}train --config {}.yaml --resume --device cpu --threads 1",
                                program, name)),
              0)
        << said();
    EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
    expect_losses_of_4_steps(folder_ / name / "log.csv", folder_ / (name + ".csv"));
    EXPECT_LT(difference(upscale(name + "/model", "resumed.mkv"), released).of_a_frame, 0.2);
  }

  /// The Euclidean distance of a file of the LoRA run's model from that of the release's result.
  double distance_from_lora_result(const std::string& file) const {
    const fs::path now = folder_ / "lora/model" / file, then = folder_ / "lora_result" / file;
    EXPECT_EQ(checkpoint::load_safetensors(now).size(), checkpoint::load_safetensors(then).size())
        << file;
    return distance(then, now);
  }

  void edit_settings_of_base() {
    ASSERT_EQ(shell("sed -i '/^sigma:/d' base/model.yaml && echo 'sigma: 0.5' >> base/model.yaml"),
              0);
  }
};

TEST_P(WithAdapters, TheExampleOpensAndResumesItsRun) {
  expect_run_works("compat_adapter ", "adapter");
}

TEST_P(WithAdapters, AnAdapterKeepsItsBuffers) {
  expect_run_works("compat_buffers adapter ", "adapter_buffers");
}

TEST_P(WithAdapters, ACustomModelKeepsItsBuffers) {
  expect_run_works("compat_buffers custom ", "custom_buffers");
}

// The release multiplied by merged weights, so today's run agrees with it only within rounding.
TEST_P(WithAdapters, ALoraRunResumesToItsFactorsAndMergedWeights) {
  const auto factors = checkpoint::load_safetensors(folder_ / "lora/model/dit_lora.safetensors");
  EXPECT_GT(factors.at("blocks.0.self_attn.q.lora_B.weight").abs().max().item<double>(), 0.01);
  std::map<std::string, double> distances;
  for (const char* part : {"dit", "dit_ema", "dit_lora", "dit_lora_ema"}) {
    const std::string file = fmt::format("{}.safetensors", part);
    distances[file] = distance_from_lora_result(file);
  }
  expect_run_works("oasis-", "lora");
  for (const auto& [file, before] : distances) {
    EXPECT_LT(distance_from_lora_result(file), before / 100) << file;
  }
}

TEST_P(WithAdapters, AnOutputIsReusedUntilTheModelsSettingsChange) {
  const std::string command =
      "oasis-infer clips upscaled --model base --precision fp32 --device cpu";
  ASSERT_TRUE(succeeds(command));
  EXPECT_THAT(said(), testing::ContainsRegex("done before +1"));
  edit_settings_of_base();
  EXPECT_NE(execute(command), 0);
  EXPECT_THAT(said(), testing::HasSubstr("other settings in model.yaml"));
}

TEST_P(WithAdapters, RoutingStatisticsAreReusedUntilTheModelsSettingsChange) {
  const std::string command =
      "oasis-route --model base --videos videos --frames 5 --out routing --precision fp32 "
      "--device cpu";
  ASSERT_TRUE(succeeds(command));
  EXPECT_THAT(said(), testing::HasSubstr("(1 from an earlier run"));
  edit_settings_of_base();
  ASSERT_TRUE(succeeds(command));
  EXPECT_THAT(said(), testing::HasSubstr("(0 from an earlier run"));
}

INSTANTIATE_TEST_SUITE_P(, WithAdapters, testing::Values("b5350ce6"), commit_of);

}  // namespace
}  // namespace oasis::compat
