#include "train/train_config.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "oasis/core/error.h"
#include "small_run.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

constexpr const char* kGood = R"(output: run
start: START
head_map: all_global
degradation: bicubic
train: {parts: all, steps: 10}
batch: {global: 4, micro: 2}
data: {train: START, frames: 5, width: 64, height: 64}
loss: {latent: off, lpips: off, warp: off}
optimizer: {rate: 0.001, warmup: 2}
)";

class ConfigFile : public test::FolderTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 0);
  }

  std::string text(const std::string& from, const std::string& to) const {
    std::string result = kGood;
    if (!from.empty()) {
      const auto place = result.find(from);
      EXPECT_NE(place, std::string::npos) << from;
      result.replace(place, from.size(), to);
    }
    for (auto place = result.find("START"); place != std::string::npos;
         place = result.find("START")) {
      result.replace(place, 5, (folder_ / "start").string());
    }
    return result;
  }

  fs::path write(const std::string& content) const { return write_file("run.yaml", content); }
};

TEST_F(ConfigFile, ReadsWhatIsWrittenAndKeepsDefaults) {
  const TrainConfig config = load_train_config(write(text("", "")));
  EXPECT_EQ(config.steps, 10);
  EXPECT_EQ(config.parts, TrainedParts::all);
  EXPECT_EQ(config.global_batch, 4);
  EXPECT_EQ(config.data.width, 64);
  EXPECT_EQ(config.degradation, "bicubic");
  EXPECT_EQ(config.loss.latent, 0.0);
  EXPECT_EQ(config.loss.pixel, PixelLoss::mse);
  EXPECT_FALSE(config.loss.lpips.has_value());
  EXPECT_NEAR(config.optimizer.rate.base, 1e-3, 1e-12);
  EXPECT_EQ(config.optimizer.ema_decay.value_or(0), 0.999);
  EXPECT_FALSE(config.data.turn);
  EXPECT_EQ(config.loss.psnr_epsilon, 1e-6);
  EXPECT_EQ(config.loss.psnr_luma, 0);
  EXPECT_EQ(config.loss.adversarial, 0);
  EXPECT_EQ(config.loss.shift, 0);
  EXPECT_EQ(testing::oasis_settings(config).condition_dropout, 0);
}

TEST_F(ConfigFile, WarpAloneAsksForAReconstructionLoss) {
  const fs::path path = write(text("warp: off", "warp: off, pixel: off, gradient: off, flow: dis"));
  const std::string none = test::error_of([&] { load_train_config(path); });
  EXPECT_NE(none.find("every term of the loss is off; enable"), std::string::npos) << none;
  const std::string warp = test::error_of([&] { load_train_config(path, {"loss.warp=0.1"}); });
  EXPECT_NE(warp.find("need a reconstruction loss"), std::string::npos) << warp;
  EXPECT_NE(warp.find("enable latent, pixel, gradient or lpips"), std::string::npos) << warp;
}

TEST_F(ConfigFile, OverridesReplaceAndAdd) {
  const TrainConfig config = load_train_config(
      write(text("", "")), {"train.steps=25", "optimizer.ema=off", "loss.gradient=0.5", "seed=7"});
  EXPECT_EQ(config.steps, 25);
  EXPECT_FALSE(config.optimizer.ema_decay.has_value());
  EXPECT_EQ(config.loss.gradient, 0.5);
  EXPECT_EQ(config.seed, 7U);
  EXPECT_NE(config.text.find("25"), std::string::npos);
}

TEST_F(ConfigFile, RefusesValuesOutOfRange) {
  for (const char* wrong :
       {"loss.psnr_epsilon=0", "loss.psnr_luma=1.5", "loss.adversarial=-1", "loss.discriminator=0",
        "loss.shift=16", "train.condition_dropout=1.5"}) {
    EXPECT_THROW(load_train_config(write(text("", "")), {wrong}), Error) << wrong;
  }
}

/// What `load_train_config` says of a file; empty if it loads.
std::string complaint(const fs::path& file) {
  return test::error_of([&] { load_train_config(file); });
}

TEST_F(ConfigFile, OfTheShippedOnesOnlyFilesAreMissing) {
  const fs::path source = test::source_dir();
  std::vector<fs::path> files = {source / "models/oasis-tiny/recipe/training.yaml"};
  for (const char* folder : {"configs", "configs/ablation"}) {
    for (const auto& entry : fs::directory_iterator(source / folder)) {
      if (entry.path().extension() == ".yaml" && entry.path().filename() != "student.yaml" &&
          !test::is_untracked(entry.path())) {
        files.push_back(entry.path());
      }
    }
  }
  EXPECT_GT(files.size(), 12U);
  for (const fs::path& file : files) {
    const std::string said = complaint(file);
    if (file.filename() == "mini-stage1.yaml") {  // all that it needs is bundled
      EXPECT_EQ(said, "");
      continue;
    }
    EXPECT_TRUE(said.starts_with(file.string() + " names files that are missing:\n") ||
                said.starts_with(file.string() + " names a file that is missing:\n"))
        << said;
  }
  const std::string latent_loss = complaint(source / "configs/ablation/latent-loss.yaml");
  EXPECT_EQ(latent_loss.find("LPIPS"), std::string::npos) << latent_loss;
  EXPECT_EQ(latent_loss.find("raft"), std::string::npos) << latent_loss;
  const std::string second = complaint(source / "configs/ablation/both-stages.yaml");
  EXPECT_NE(second.find("\n  oasis-train --config ablation/both-stages-first.yaml"),
            std::string::npos)
      << second;
}

TEST_F(ConfigFile, AStudentNeedsVideosAndNoStart) {
  const TrainConfig student = load_train_config("student", {"data.train=" + folder_.string()});
  EXPECT_TRUE(student.start.empty());
  EXPECT_EQ(student.kind->make_model(student, at::kCPU, {}).model->trained()[0].second.size(0), 48);
  EXPECT_EQ(student.loss.latent, 0);
  for (const char* key :
       {"head_map=all_global", "train.parts=all", "loss.latent=1", "lora.rank=8"}) {
    EXPECT_THROW(load_train_config("student", {"data.train=" + folder_.string(), key}), Error)
        << key;
  }
}

TEST_F(ConfigFile, AllMissingFilesAreToldAtOnceWithWhatGetsThem) {
  std::string message;
  try {
    load_train_config("stage1",
                      {"data.train=" + folder_.string(), "loss.raft=gone/raft-things.pth"});
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::usage);
    message = error.what();
  }
  for (const char* part :
       {"models/oasis-wan-1.3b ", "vgg16-397923af.pth ", "553 MB", "gone/raft-things.pth ",
        "\n  oasis-models get lpips-vgg raft wan2.1-t2v-1.3b wan2.1-umt5\n",
        "\n  oasis-convert wan models/oasis-wan-1.3b"}) {
    EXPECT_NE(message.find(part), std::string::npos) << part << " in " << message;
  }
  EXPECT_EQ(message.find("data.train"), std::string::npos) << message;
}

TEST_F(ConfigFile, MakingSamplesNeedsVideosAndNoModels) {
  const std::vector<std::string> videos = {"data.train=" + folder_.string()};
  EXPECT_EQ(load_train_config("stage1", videos, ConfigUse::data).data.train, folder_);
  EXPECT_THROW(load_train_config("stage1", {"data.train=gone"}, ConfigUse::data), Error);
}

TEST_F(ConfigFile, WordsMayHaveOtherLettersAndPathsBeginAtHome) {
  const std::string home = std::getenv("HOME");
  setenv("HOME", folder_.c_str(), 1);
  const TrainConfig config =
      load_train_config(write(text("", "")), {"train.parts=ALL", "loss.pixel=Charbonnier",
                                              "optimizer.ema=OFF", "head_map=All_Global",
                                              "start=~/start", "data.train=~/start", "output=~/x"});
  setenv("HOME", home.c_str(), 1);
  EXPECT_EQ(config.loss.pixel, PixelLoss::charbonnier);
  EXPECT_FALSE(config.optimizer.ema_decay.has_value());
  EXPECT_EQ(config.head_map, "all_global");
  EXPECT_EQ(config.data.train, folder_ / "start");
  EXPECT_EQ(config.output, folder_ / "x");
}

struct Mistake {
  const char* name;
  const char* from;
  const char* to;
  const char* named;  ///< what the message must contain
};

class Mistakes : public ConfigFile, public ::testing::WithParamInterface<Mistake> {};

TEST_P(Mistakes, GiveOneLineWithFileAndKey) {
  const Mistake& mistake = GetParam();
  const fs::path path = write(text(mistake.from, mistake.to));
  try {
    load_train_config(path);
    FAIL() << "the mistake was not seen";
  } catch (const Error& error) {
    const std::string message = error.what();
    EXPECT_EQ(error.code(), ExitCode::usage);
    EXPECT_NE(message.find("run.yaml"), std::string::npos) << message;
    EXPECT_NE(message.find(mistake.named), std::string::npos) << message;
    EXPECT_EQ(message.find('\n'), std::string::npos) << message;
  }
}

INSTANTIATE_TEST_SUITE_P(
    Kinds, Mistakes,
    ::testing::Values(
        Mistake{"UnknownTopKey", "output: run", "output: run\nouptut: x", "ouptut"},
        Mistake{"UnknownNestedKey", "steps: 10", "step: 10", "step"},
        Mistake{"MissingOutput", "output: run\n", "", "output"},
        Mistake{"MissingHeadMap", "head_map: all_global\n", "", "head_map"},
        Mistake{"MissingLoss", "loss: {latent: off, lpips: off, warp: off}\n", "", "loss"},
        Mistake{"WrongType", "steps: 10", "steps: many", "steps"},
        Mistake{"NegativeSteps", "steps: 10", "steps: -1", "steps"},
        Mistake{"BadPart", "parts: all", "parts: encoder", "encoder"},
        Mistake{"BatchNoMultiple", "global: 4, micro: 2", "global: 4, micro: 3", "micro"},
        Mistake{"FramesNot4nPlus1", "frames: 5", "frames: 6", "frames"},
        Mistake{"WidthNotMultipleOf16", "width: 64", "width: 72", "width"},
        Mistake{"TooSmall", "height: 64", "height: 32", "height"},
        Mistake{"UnknownDegradation", "degradation: bicubic", "degradation: stage3", "stage3"},
        Mistake{"UnknownPixelLoss", "lpips: off", "lpips: off, pixel: huber",
                "off, mse, l1, charbonnier, psnr"},
        Mistake{"TurnIsNoSwitch", "train: START", "turn: 90, train: START", "turn"},
        Mistake{"WarpWithoutFlow", "warp: off", "warp: 0.1, flow: off", "flow"},
        Mistake{"RaftWithoutWeights", "warp: off", "warp: 0.1, flow: raft", "raft"},
        Mistake{"UnknownFlow", "warp: off", "warp: off, flow: farneback", "farneback"},
        Mistake{"EveryTermOff", "lpips: off", "lpips: off, pixel: off", "every term"},
        Mistake{"RateOutOfRange", "rate: 0.001", "rate: 5", "lr"},
        Mistake{"UnknownSchedule", "warmup: 2", "warmup: 2, schedule: step", "schedule"},
        Mistake{"BadPrecision", "output: run", "output: run\nprecision: fp8", "fp8"},
        Mistake{"BadYaml", "head_map: all_global", "head_map: [", "run.yaml"}),
    [](const auto& each) { return std::string(each.param.name); });

}  // namespace
}  // namespace oasis::train
