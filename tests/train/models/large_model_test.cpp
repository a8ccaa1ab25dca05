// What a large DiT needs from the programs: memory that does not grow with its depth, writes that
// can be interrupted, and an early refusal if its weights do not fit.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "../tiny_training.h"
#include "core/memory.h"
#include "model/weights_room.h"
#include "support/error_of.h"
#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/resource_cap.h"
#include "support/waiting.h"
#include "train/run/disk_space.h"
#include "trainable/saved_state.h"

namespace oasis::train {
namespace {

class LargeModel : public test::FolderTest {
 protected:
  LargeModel() {
    make_clip("train.mkv", "-f lavfi -i testsrc2=size=96x96 -frames:v 5 -c:v ffv1");
    make_clip("held.mkv", "-f lavfi -i mandelbrot=size=64x64 -frames:v 5 -c:v ffv1");
    write_file("lora.yaml",
               "start: start\noutput: run\nhead_map: all_global\nprecision: fp32\n"
               "lora: {rank: 1}\ntrain: {steps: 1, validation_frames: 5}\nbatch: {global: 1}\n"
               "data: {train: train.mkv, validation: held.mkv, frames: 5, width: 64, height: 64, "
               "threads: 1, ahead: 1, extra_frames: 0}\ndegradation: bicubic\n"
               "loss: {latent: off, lpips: off, warp: off, flow: off}\n"
               "optimizer: {lr: 0.01, warmup: 0}\n");
  }

  /// Replaces the start model and all results, and returns the size of the DiT in bytes.
  double make_start(std::int64_t layers, std::int64_t width) const {
    EXPECT_EQ(shell("rm -rf start run packed merged mean exported up.y4m"), 0);
    model::ModelDescription about = testing::smallest_model();
    about.dit.layers = layers;
    about.dit.dim = width;
    about.dit.ffn_dim = 4 * width;
    model::initialise_model_folder(folder_ / "start", about, 3);
    return static_cast<double>(std::filesystem::file_size(folder_ / "start/dit.safetensors"));
  }

  /// Returns the most anonymous memory that `command` holds at any of its file operations, which
  /// include the start and the end of each file that it writes.
  double peak_anonymous_bytes(const std::string& command, const std::string& result) const {
    const pid_t process =
        test::start_stepping(fmt::format("exec {} --threads 1 2>log", command), folder_);
    double peak = 0;
    EXPECT_TRUE(test::step_until(process, [&] {
      std::ifstream status(fmt::format("/proc/{}/status", process));
      std::string word;
      while (status >> word && word != "RssAnon:") continue;
      if (double kibibytes = 0; status >> kibibytes) peak = std::max(peak, 1024 * kibibytes);
      return std::filesystem::is_regular_file(folder_ / result) ||
             std::filesystem::exists(folder_ / result / "model.yaml") ||
             std::filesystem::exists(folder_ / result / "config.json");
    })) << read_file("log");
    EXPECT_EQ(test::exit_status(process), 0) << read_file("log");
    return peak;
  }
};

TEST_F(LargeModel, MergingHoldsOneTensorAtATime) {
  const std::string checkpoint = "run/checkpoints/" + checkpoint_name(1);
  make_clip("small.mkv", "-f lavfi -i testsrc2=size=16x16 -frames:v 1 -c:v ffv1");
  const auto measure = [&](std::int64_t layers) {
    std::map<std::string, double> bytes = {{"weights", make_start(layers, 384)}};
    bytes["run/model"] = peak_anonymous_bytes("oasis-train --config lora.yaml", "run/model");
    EXPECT_TRUE(std::filesystem::exists(folder_ / "run/best/dit.safetensors"));
    for (const auto& [result, command] :
         std::map<std::string, std::string>{{"packed", "pack " + checkpoint},
                                            {"merged", "merge --model start --lora run/model"},
                                            {"mean", "average run/model " + checkpoint},
                                            {"exported", "export --model " + checkpoint}}) {
      bytes[result] =
          peak_anonymous_bytes(fmt::format("oasis-convert {} --out {}", command, result), result);
    }
    bytes["upscaled"] = peak_anonymous_bytes(
        "oasis-infer small.mkv up.y4m --device cpu --precision fp32 --model " + checkpoint,
        "up.y4m");
    return bytes;
  };
  const auto shallow = measure(1), deep = measure(7);
  const auto growth = [&](const char* name) { return deep.at(name) - shallow.at(name); };
  EXPECT_GT(growth("run/model"), 0.5 * growth("weights")) << "training holds the model";
  EXPECT_LT(growth("run/model"), 1.7 * growth("weights"));
  EXPECT_LT(growth("upscaled"), 1.7 * growth("weights"));
  for (const char* result : {"packed", "merged", "mean", "exported"}) {
    EXPECT_LT(growth(result), 0.4 * growth("weights")) << result;
  }
}

TEST_F(LargeModel, TheDiskPlanCountsBothMergedDits) {
  const double dit = make_start(2, 384);
  TrainConfig config;
  config.start = folder_ / "start";
  config.output = folder_ / "run";
  config.lora = LoraOptions();
  const auto dits = [&] { return static_cast<double>(disk_need(config, 4000).models) / dit; };
  config.optimizer.ema_decay.reset();
  EXPECT_NEAR(dits(), 1, 0.1);
  config.optimizer.ema_decay = 0.999;
  EXPECT_NEAR(dits(), 2, 0.1);
}

TEST_F(LargeModel, CtrlCStopsAConversionButNotTheSaveOfATraining) {
  make_start(1, 32);
  {
    const auto hooks = test::FileHooks::interrupt_after("run/model.part/dit.safetensors.part");
    shell("oasis-train --config lora.yaml");
    EXPECT_THAT(said(), ::testing::HasSubstr("stopping"));
  }
  EXPECT_EQ(shell(test::forked("oasis-convert verify run/model")), 0) << said();

  std::filesystem::create_directory(folder_ / "packed");
  const auto hooks = test::FileHooks::interrupt_after("packed.part/dit.safetensors.part");
  EXPECT_EQ(shell("oasis-convert pack run/model packed"), 130) << said();
  EXPECT_TRUE(std::filesystem::is_empty(folder_ / "packed"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "packed.part"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "packed.oasis-lock"));
}

TEST(WeightsRoom, RefusesOnlyWeightsThatCannotFit) {
  const auto error_for = [](std::int64_t parameters) {
    return test::error_of([&] { model::require_room_for_dit(parameters, {at::kCPU, at::kFloat}); });
  };
  const test::ResourceCap cap;  // Other programs then hardly change the free RAM.
  struct sysinfo system {};
  ASSERT_EQ(::sysinfo(&system), 0);
  const auto room =
      (available_memory() + static_cast<std::int64_t>(system.freeswap * system.mem_unit)) / 4;
  EXPECT_EQ(error_for(room - room / 10), "");
  EXPECT_THAT(error_for(room + room / 10), ::testing::HasSubstr("use --precision bf16"));
  EXPECT_THAT(error_for(1'000'000'000'000'000),
              ::testing::MatchesRegex("the DiT's weights alone need 4000000.0 GB in fp32, but only "
                                      ".* of RAM are free: use a machine with more .*"));
}

}  // namespace
}  // namespace oasis::train
