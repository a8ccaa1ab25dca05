// A model of `Extensions::model`: its configuration, and its result in inference.
#include <gmock/gmock.h>

#include <optional>

#include "../loop/toy_run.h"
#include "catalogue/install.h"
#include "core/files/program_hash.h"
#include "model/custom/custom_folder.h"
#include "model/family.h"
#include "model/stated_settings.h"
#include "model/user_code.h"
#include "oasis/checkpoint/weights_file.h"
#include "oasis/train/training_network.h"
#include "support/error_of.h"
#include "support/forked.h"
#include "support/paths.h"
#include "train/models/custom_upscaler.h"
#include "train/run/training_log.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;

/// OASIS with a trained offset of its latent, and a random frozen one that only the seed restores.
struct OffsetModel : TrainableModel {
  OffsetModel(const std::filesystem::path& base, double scale)
      : network(base), frozen_offset(scale * at::randn({16, 1, 1, 1})) {
    trained_ = {{"offset", at::zeros({16, 1, 1, 1}).requires_grad_()}};
  }
  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    const at::Tensor z = network.restore(network.project(lq)) + frozen_offset + trained_[0].second;
    return {z, network.decode(z, lq)};
  }
  Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                              const at::Tensor& condition, bool with_latent) override {
    return {forward(lq, condition), with_latent ? network.encode(hq) : at::Tensor()};
  }

  TrainingNetwork network;
  at::Tensor frozen_offset;
};

/// The model of tests/compat/76c3c84d/custom_trainer.cpp.
struct GainModel : TrainableModel {
  GainModel() { trained_ = {{"gain", at::ones({3, 1, 1, 1}).requires_grad_()}}; }
  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    return {{}, trained_[0].second * lq.repeat_interleave(4, 3).repeat_interleave(4, 4)};
  }
};

class CustomModel : public ToyRun {
 protected:
  CustomModel() {
    model::ModelDescription about = smallest_with_vae();
    about.chunk = 9;
    model::initialise_model_folder(folder_ / "base", about, 3);
    model::set_custom_opener([this](const auto& folder, const auto& options) {
      return open_custom_upscaler(extensions_, folder, options);
    });
  }
  ~CustomModel() override { model::set_custom_opener({}); }

  void train(Overrides settings = {}) const {
    settings.insert(settings.end(), {"loss.pixel=mse", "seed=5", "custom.offset.scale=0.5"});
    open_run(extensions_, settings).run();
  }

  std::unique_ptr<model::ClipModel> open(const std::string& name) {
    scale_ = 0;
    return open_model(catalogue::find_model(folder_ / name), {});
  }

  template <typename Model>
  void use() {
    extensions_.model = [](c10::Device, c10::ScalarType) { return std::make_unique<Model>(); };
  }

  double scale_ = 0;
  const at::Tensor lq_ = WavesSource().sample(0).lq.unsqueeze(0);
  Extensions extensions_{.model =
                             [this](c10::Device, c10::ScalarType) {
                               return std::make_unique<OffsetModel>(folder_ / "base", scale_);
                             },
                         .samples = small_waves(),
                         .configure =
                             [this](const CustomSettings& custom) {
                               scale_ = custom.number("offset.scale", custom.number("gain", 0));
                               return ExtensionNeeds();
                             }};
};

TEST_F(CustomModel, ItsResultAndItsCheckpointComputeItsForwardWithTheEmaWeights) {
  train();
  at::manual_seed(5);
  OffsetModel own(folder_ / "base", 0.5);
  const auto frames_with = [&](const char* file) {
    const auto weights = checkpoint::load_weights(folder_ / "run/model" / file);
    checkpoint::load_strictly(own.trained(), weights, file);
    return own.forward(lq_, {}).video.detach();
  };
  const at::Tensor expected = frames_with("weights_ema.safetensors");
  ASSERT_FALSE(at::allclose(frames_with("weights.safetensors"), expected, 0, 1e-4));
  for (const char* name : {"run", "run/model", "run/checkpoints/step-00000002"}) {
    EXPECT_TRUE(at::allclose(open(name)->upscale(lq_), expected, 0, 1e-4)) << name;
  }
}

TEST_F(CustomModel, InPlaceChangesOfItsInputsStayInItAndItsKeptOutputIsIntact) {
  static at::Tensor kept;
  struct Careless : GainModel {
    Output forward(const at::Tensor& lq, const at::Tensor& condition) override {
      kept = GainModel::forward(lq, condition).video;
      lq.zero_();
      return {{}, kept};
    }
    Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                                const at::Tensor& condition, bool /*with_latent*/) override {
      hq.zero_();
      return {forward(lq, condition), {}};
    }
  };
  make_clip("held.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 5 -c:v ffv1");
  Overrides settings = {"degradation=bicubic", "train.validation_frames=1",
                        "data={frames: 5, width: 64, height: 64}",
                        "data.validation=" + (folder_ / "held.mkv").string()};
  use<Careless>();
  train(settings);
  use<GainModel>();
  settings.push_back("output=" + (folder_ / "sound").string());
  train(settings);
  use<Careless>();
  for (const char* curve : {"loss", "gain_db", "validation/psnr_y"}) {
    EXPECT_EQ(read_curves(folder_ / "run").at(curve), read_curves(folder_ / "sound").at(curve));
  }
  const at::Tensor lq = lq_.clone();
  open("run")->upscale(lq).zero_();
  EXPECT_TRUE(lq.equal(lq_));
  EXPECT_GT(std::exchange(kept, {}).abs().max().item<double>(), 0.1);
  EXPECT_EQ(model::user_code_hash({catalogue::find_model(folder_ / "run")}), program_hash());
  EXPECT_EQ(model::user_code_hash({catalogue::find_model(folder_ / "base")}), "");
}

TEST_F(CustomModel, ATensorThatItListsNowhereIsReported) {
  static bool is_listed = false;
  struct Forgetful : GainModel {
    Forgetful() {
      if (is_listed) frozen_ = {{"bias", bias}};
    }
    Output forward(const at::Tensor& lq, const at::Tensor& condition) override {
      return {{}, GainModel::forward(lq, condition).video + bias};
    }
    at::Tensor bias = at::zeros({3, 1, 1, 1}).requires_grad_();
  };
  use<Forgetful>();
  for (const bool listed : {false, true}) {
    is_listed = listed;
    ::testing::internal::CaptureStderr();
    train({"output=" + (folder_ / std::to_string(listed)).string()});
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(log.find("not registered (1 of shape [3, 1, 1, 1])") == std::string::npos, listed);
  }
}

TEST_F(CustomModel, ItHasTheRulesAndTheMemoryOfItsNetworkUnlessItStatesItsOwn) {
  train();
  const auto wrapped = open("run"), stock = open("base");
  EXPECT_EQ(wrapped->rules().most_frames, 9);
  EXPECT_EQ(wrapped->peak_bytes(9, 32, 48), stock->peak_bytes(9, 32, 48) * 3 / 2);

  static std::int64_t size_step = 0;
  struct Stating : OffsetModel {
    using OffsetModel::OffsetModel;
    model::ClipRules inference_rules(const model::ClipRules& defaults) const override {
      return {.frame_step = defaults.frame_step, .size_step = size_step, .tile_overlap = 24};
    }
    std::optional<std::int64_t> inference_bytes(std::int64_t frames, std::int64_t height,
                                                std::int64_t width) const override {
      return frames * height * width;
    }
  };
  extensions_.model = [this](c10::Device, c10::ScalarType) {
    return std::make_unique<Stating>(folder_ / "base", 0);
  };
  size_step = 0;
  EXPECT_THAT(test::error_of([&] { open("run"); }), HasSubstr("inference_rules must return"));
  size_step = 8;
  EXPECT_EQ(open("run")->rules().tile_overlap, 24);
  EXPECT_EQ(open("run")->peak_bytes(2, 3, 4), 24);
}

TEST_F(CustomModel, AnotherModelAndTheStockProgramsRefuseItsResult) {
  train();
  use<GainModel>();
  EXPECT_THAT(test::error_of([&] { open("run"); }), HasSubstr("offset"));
  for (const char* command :
       {"oasis-infer in.mkv out.mkv --model run", "oasis-infer in.mkv out.mkv --model run/model"}) {
    make_clip("in.mkv", "-f lavfi -i testsrc=size=32x32 -frames:v 1");
    EXPECT_EQ(shell(test::forked(command)), 2) << command;
    EXPECT_THAT(said(), HasSubstr("pass the same train::Extensions to cli::infer_main"));
  }
  for (const char* command : {"oasis-convert pack run/checkpoints/step-00000002 out",
                              "oasis-route --model run --videos in.mkv"}) {
    EXPECT_EQ(shell(test::forked(command)), 2) << command;
    EXPECT_THAT(said(), HasSubstr("cannot be routed, converted"));
  }
}

TEST_F(CustomModel, AResultOfRelease090RunsWithoutItsCritic) {
  const auto released = test::source_dir() + "/tests/compat/76c3c84d/unfinished/custom";
  std::filesystem::copy(released, folder_ / "old", std::filesystem::copy_options::recursive);
  const auto weights = checkpoint::load_weights(folder_ / "old/model/weights_ema.safetensors");
  ASSERT_TRUE(weights.contains("critic.weight"));
  use<GainModel>();
  for (const char* name : {"old", "old/model", "old/checkpoints/step-00000002"}) {
    const at::Tensor frames = open(name)->upscale(at::ones({1, 3, 1, 16, 16}));
    EXPECT_TRUE(at::equal(frames[0], weights.at("gain").expand({3, 1, 64, 64}))) << name;
    EXPECT_EQ(scale_, 0.5) << name;
  }
}

TEST_F(CustomModel, TheLatentLossIsOffUnlessItIsSetAndNeedsATarget) {
  train();
  EXPECT_FALSE(read_curves(folder_ / "run").contains("loss/latent"));
  train({"output=" + (folder_ / "with").string(), "loss.latent=1"});
  EXPECT_TRUE(read_curves(folder_ / "with").contains("loss/latent"));
  use<GainModel>();
  const Overrides settings = {"output=" + (folder_ / "none").string(), "loss.latent=1"};
  EXPECT_THAT(test::error_of([&] { train(settings); }), HasSubstr("predict_for_loss"));
}

TEST_F(CustomModel, ItHearsTrainRecomputeOrTheUserIsWarned) {
  static TrainableModel::MemorySavings heard;
  struct Listening : GainModel {
    void apply_memory_savings(const MemorySavings& savings) override { heard = savings; }
  };
  use<Listening>();
  for (const std::string value : {"auto", "dit", "all"}) {
    open_run(extensions_, {"loss.pixel=mse", "train.recompute=" + value});
    EXPECT_EQ(heard.checkpoint_dit, value != "auto");
    EXPECT_EQ(heard.checkpoint_decoder, value == "all");
  }
  use<GainModel>();
  ::testing::internal::CaptureStderr();
  open_run(extensions_, {"loss.pixel=mse", "train.recompute=dit"});
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("ignores train.recompute"));
}

TEST_F(CustomModel, TheKeysOfOasisAreNamedAsNotAvailable) {
  EXPECT_THAT(test::error_of([&] {
                train({"lora.rank=2", "loss.equivariance=1", "rho=1"});
              }),
              HasSubstr("not available with a custom model: rho, lora, loss.equivariance."));
  EXPECT_THAT(test::error_of([&] { train({"train.decoded_frames=1"}); }),
              HasSubstr("not available with a custom model: train.decoded_frames."));
  EXPECT_THAT(test::error_of([&] { train({"colour=1"}); }), HasSubstr("unknown key 'colour'"));
  EXPECT_THAT(test::error_of([&] { train({"start=oasis-mini"}); }), HasSubstr("use an adapter"));

  const Overrides off = {"start=off", "rho=off", "lora=null", "train.parts=off", "loss.pixel=mse"};
  train(off);
  EXPECT_TRUE(open_run(extensions_, off).resume());
}

TEST_F(CustomModel, ItsBuffersReachResumedRunsResultsAndTheNextStage) {
  struct Counting : GainModel {
    Counting() {
      trained_[0].first = "net.gain";
      buffers_ = {{"net.passes", at::zeros({}, at::kLong)}};
    }
    void set_training_mode(bool on) override { training = on; }
    Output forward(const at::Tensor& lq, const at::Tensor& condition) override {
      if (training) buffers_[0].second.add_(1);
      return {{}, GainModel::forward(lq, condition).video + buffers_[0].second};
    }
    checkpoint::StateDict unrounded() const override {
      return {{"net.gain", at::ones({3, 1, 1, 1})}};
    }
    bool training = true;
  };
  use<Counting>();
  const auto passes = [&](const char* name) {
    return open(name)->upscale(0 * lq_).max().item<float>();
  };
  train();
  EXPECT_EQ(passes("run/model"), 4);
  EXPECT_EQ(passes("run/checkpoints/step-00000002"), 4);
  const at::Tensor first = open("run")->upscale(lq_) - 4;

  Overrides next = {"output=" + (folder_ / "next").string(), "start=" + (folder_ / "run").string(),
                    "loss.pixel=mse", "optimizer.lr=1e-9"};
  train(next);
  std::filesystem::remove_all(folder_ / "run");
  next.emplace_back("train.steps=3");
  Trainer resumed = open_run(extensions_, next);
  ASSERT_TRUE(resumed.resume());
  resumed.run();
  EXPECT_EQ(passes("next/model"), 10);
  EXPECT_TRUE(at::allclose(open("next")->upscale(lq_) - 10, first, 0, 1e-5));
}

TEST_F(CustomModel, AChangedBaseIsAWarningAndAMissingOneNamesTheSettings) {
  train();
  const auto warnings = [&] {
    int count = 0;
    for (const std::string name : {"run/model", "run/checkpoints/step-00000002", ""}) {
      ::testing::internal::CaptureStderr();
      EXPECT_TRUE(name.empty() ? open_run(extensions_, {"loss.pixel=mse"}).resume()
                               : open(name) != nullptr);
      const std::string log = ::testing::internal::GetCapturedStderr();
      count += log.find("its base model has changed") != std::string::npos ? 1 : 0;
    }
    return count;
  };
  EXPECT_EQ(warnings(), 0);
  const std::string settings = model::stated_settings(folder_ / "run/model");
  wake_last_layer(folder_ / "base", "dit.safetensors", "head.head");
  EXPECT_EQ(warnings(), 3);
  EXPECT_NE(model::stated_settings(folder_ / "run/model"), settings);
  std::filesystem::remove_all(folder_ / "base");
  EXPECT_THAT(test::error_of([&] { open("run"); }), HasSubstr("from the custom: values in"));
}

}  // namespace
}  // namespace oasis::train::testing
