// A run stores the model that it has scored, or warns.
#include <gmock/gmock.h>

#include "adapters_fixture.h"
#include "train/loop/validator.h"
#include "train/run/run_results.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kDiffers = "after it is stored and loaded";

/// Scales the enlarged frames by a trained gain. Its other factors are those of `slip`.
struct ScalingModel : TrainableModel {
  explicit ScalingModel(std::string slip) : slip(std::move(slip)) {
    trained_ = {{"gain", at::ones({}).requires_grad_()}};
    buffers_ = {{"passes", at::zeros({})}};
  }
  void set_training_mode(bool on) override { training = on; }
  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    if (slip == "counter" && training) factor = factor + 1;
    const at::Tensor gain = trained_[0].second * factor + buffers_[0].second.add_(0.1);
    const at::Tensor video = gain * lq.repeat_interleave(4, 3).repeat_interleave(4, 4);
    return {{}, at::dropout(video, 0.5, training || slip == "noise")};
  }

  std::string slip;
  bool training = false;
  at::Tensor factor = at::rand({});  // the run's seed restores it
};

class StoredResult : public Adapters {
 protected:
  /// Trains three steps with a save after each, and marks each step in the log.
  std::string log_with_steps(const std::string& name, Overrides more) {
    extensions_.on_step = [](StepInfo& info) { fmt::print(stderr, "<{}>", info.step); };
    more.insert(more.begin(), {"train={steps: 3, save_every: 1}", "batch.global=1"});
    return log_of(name, more);
  }

  std::string log_of_custom(const std::string& name, const std::string& slip, Overrides more = {}) {
    extensions_.model = [this, slip](auto...) {
      auto model = std::make_unique<ScalingModel>(slip);
      latest_ = model.get();
      return model;
    };
    more.insert(more.end(), {"output=" + (folder_ / name).string(), "loss.pixel=mse"});
    ::testing::internal::CaptureStderr();
    Trainer trainer = open_run(extensions_, more);
    trainer.resume();
    trainer.run();
    return ::testing::internal::GetCapturedStderr();
  }

  const TrainableModel* latest_ = nullptr;
};

TEST_F(StoredResult, AnAdaptersUnstoredStateIsReportedOnceAtTheFirstSaveAfterAnUpdate) {
  for (const std::string slip : {"constant", "assigned", "counter", "noise"}) {
    // The first step of a warm-up has a learning rate of 0.
    const std::string log = log_with_steps(
        slip, {"adapter={name: slip, slip: " + slip + "}", "optimizer={warmup: 1, lr: 0.1}"});
    EXPECT_THAT(log, HasSubstr("the adapter 'slip' differs by")) << slip;
    EXPECT_EQ(log.find(kDiffers), log.rfind(kDiffers)) << log;
    EXPECT_GT(log.find(kDiffers), log.find("<2>")) << log;
    EXPECT_LT(log.find(kDiffers), log.find("<3>")) << log;
  }
  EXPECT_THAT(log_of("at_end", {"adapter={name: slip, slip: constant}", "optimizer.lr=0.1"}),
              HasSubstr(kDiffers));
}

TEST_F(StoredResult, SoundAdaptersRaiseNoAlarm) {
  const auto quiet = AllOf(Not(HasSubstr(kDiffers)), Not(HasSubstr("not compared")));
  EXPECT_THAT(log_with_steps("probe", {active_, "precision=bf16", "lora.rank=2"}), quiet);
  EXPECT_THAT(log_with_steps("sums", {"adapter={name: slip, slip: sums}"}), quiet);
}

TEST_F(StoredResult, ACustomModelIsCheckedWithoutChangingItsRun) {
  EXPECT_THAT(log_of_custom("counter", "counter"), HasSubstr("the custom model differs by"));
  EXPECT_THAT(log_of_custom("noise", "noise"), HasSubstr("the custom model differs by"));

  EXPECT_THAT(log_of_custom("once", "none"), Not(HasSubstr(kDiffers)));
  const at::Tensor next_draw = at::rand({});
  extensions_.on_step = [this](StepInfo& info) { EXPECT_EQ(&info.model, latest_); };
  EXPECT_THAT(log_of_custom("twice", "none", {"train.save_every=1"}), Not(HasSubstr(kDiffers)));
  EXPECT_EQ(read_file("twice/model/model.yaml"), read_file("once/model/model.yaml"));  // has hashes

  // A factory that works only once neither stops the run nor changes its random state.
  int calls = 0;
  extensions_.on_step = {};
  extensions_.model = [&](auto...) {
    return calls++ == 0 ? std::make_unique<ScalingModel>("none") : nullptr;
  };
  open_run(extensions_, {"loss.pixel=mse"}).run();
  EXPECT_EQ(calls, 2);
  EXPECT_TRUE(at::rand({}).equal(next_draw));
}

TEST_F(StoredResult, AFactoryMayResetANetworkThatItShares) {
  const at::Tensor gain = at::ones({}).requires_grad_();
  struct SharingModel : ScalingModel {
    explicit SharingModel(const at::Tensor& shared) : ScalingModel("none") {
      shared.detach().fill_(1);
      trained_ = {{"gain", shared}};
    }
  };
  int calls = 0;
  float trained = 1;
  extensions_.model = [&](auto...) {
    if (++calls > 1) trained = gain.item<float>();
    return std::make_unique<SharingModel>(gain);
  };
  extensions_.on_step = [&](StepInfo&) { EXPECT_EQ(calls, 1); };
  open_run(extensions_, {"loss.pixel=mse", "train.save_every=1"}).run();
  EXPECT_NE(trained, 1);
  EXPECT_EQ(gain.item<float>(), trained);
}

TEST_F(StoredResult, ADamagedResultIsWrittenAgain) {
  train("run", {});
  const std::string weights = read_file("run/model/dit.safetensors");
  write_file("run/model/dit.safetensors", std::string(weights.size(), '\0'));
  EXPECT_THAT(log_of("run", {}), HasSubstr("is damaged"));
  EXPECT_TRUE(read_file("run/model/dit.safetensors") == weights);
}

TEST_F(StoredResult, ALinkIsFollowedOnlyToTheRunsOwnModel) {
  namespace fs = std::filesystem;
  const auto train_to = [&](int steps) {
    return log_of_custom("run", "none", {fmt::format("train.steps={}", steps)});
  };
  const fs::path link = folder_ / "run/model";
  fs::create_directories(folder_ / "disk/model");
  fs::create_directories(folder_ / "run");
  fs::create_symlink("../disk/model", link);
  train_to(1);
  train_to(2);
  EXPECT_TRUE(fs::is_symlink(link));
  EXPECT_EQ(step_of_model(folder_ / "disk/model"), 2);

  log_of_custom("other", "none", {"train.steps=1"});
  fs::copy(folder_ / "other/model", folder_ / "disk/other");
  int steps = 2;
  for (const char* foreign : {"disk/other", "other/model", "base"}) {
    const std::string card = read_file(fs::path(foreign) / "model.yaml");
    fs::remove_all(link);
    fs::create_symlink(folder_ / foreign, link);
    EXPECT_THAT(train_to(++steps), HasSubstr("only the link is replaced"));
    EXPECT_EQ(read_file(fs::path(foreign) / "model.yaml"), card);
    EXPECT_EQ(step_of_model(link), steps);
  }
}

TEST_F(StoredResult, ACallWithoutAStepKeepsTheCheckpointsSettings) {
  train("run", {"adapter={name: slip, strength: 3}"});
  const std::string card = read_file("run/model/model.yaml");
  const Overrides changed = {"adapter.name=slip", "precision=bf16", "optimizer.ema=off"};
  // Writing the result again would replace this file's folder.
  std::filesystem::create_hard_link(folder_ / "run/model/dit.safetensors", folder_ / "link");
  EXPECT_THAT(log_of("run", changed), HasSubstr("are ignored (adapter.strength: 3 -> 1; "));
  EXPECT_EQ(std::filesystem::hard_link_count(folder_ / "link"), 2U);
  for (const char* lost : {"run/model/dit.safetensors", "run/model"}) {
    std::filesystem::remove_all(folder_ / lost);
    train("run", changed);
    EXPECT_TRUE(exists(folder_ / lost));
    EXPECT_EQ(read_file("run/model/model.yaml"), card);
  }
}

TEST_F(StoredResult, AMissingCustomResultGetsTheCheckpointsValues) {
  double value = 0;
  extensions_.configure = [&](const CustomSettings& custom) {
    value = custom.number("value");
    return ExtensionNeeds();
  };
  log_of_custom("run", "none", {"custom.value=1", "seed=4"});
  const std::string card = read_file("run/model/model.yaml");
  std::filesystem::remove_all(folder_ / "run/model");
  log_of_custom("run", "none", {"custom.value=2"});
  EXPECT_EQ(value, 1);
  EXPECT_EQ(read_file("run/model/model.yaml"), card);
}

TEST_F(StoredResult, ValidationInFp32SeesTheWeightsOfABf16Result) {
  // The decoder's file stays in fp32, as after a conversion of Wan2.1's VAE.
  auto dit = read_weights(stored("base"), "dit.safetensors");
  for (auto& [name, tensor] : dit) tensor = tensor.to(at::kBFloat16);
  checkpoint::write_safetensors(folder_ / "base/dit.safetensors", dit);
  model::ModelDescription about = model::read_model_description(folder_ / "base");
  about.precision = "bf16";
  model::write_model_description(folder_ / "base", about);

  for (const std::string name : {"train.parts=all", "optimizer.ema=off", "lora.rank=2"}) {
    at::Tensor validated;
    const Validation validation = [&](TrainableModel& model, std::int64_t /*step*/) {
      validated = model.forward(lq_).video;
      return ValidationResult();
    };
    for (const std::string run : {"validated", "plain"}) {
      const TrainConfig config =
          load_train_config(file_, settings(run + name, {name, "train.validate_every=1"}),
                            ConfigUse::training, supplied_by(extensions_));
      Trainer(config, extensions_.samples, at::kCPU, std::make_shared<Comm>(),
              run == "plain" ? Validation() : validation)
          .run();
    }
    const at::NoGradGuard no_grad;
    ModelRecipe as_inference;
    as_inference.loads_ema = true;
    TrainableOasis result(stored("validated" + name), TrainedParts::dit, false, at::kCPU,
                          at::kFloat, as_inference);
    EXPECT_TRUE(result.forward(lq_).video.equal(validated)) << name;
    EXPECT_EQ(stored("validated" + name).card.files, stored("plain" + name).card.files) << name;
  }
}

}  // namespace
}  // namespace oasis::train::testing
