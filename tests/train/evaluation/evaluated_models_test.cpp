// A run logs the scores that oasis-eval gives its checkpoints, and trains as without them.
#include <gmock/gmock.h>

#include "../adapters/adapters_fixture.h"
#include "../file_size_limit.h"
#include "eval/sets/model_evaluation.h"
#include "model/custom/custom_folder.h"
#include "test_set.h"
#include "train/models/custom_upscaler.h"
#include "train/run/run_results.h"

namespace oasis::train::testing {
namespace {

/// Caches a tensor for each frame size, as a layer with a position table does. In evaluation mode
/// it also draws random numbers and changes a buffer, neither of which may reach the training.
struct CachingModel : TrainableModel {
  CachingModel() {
    trained_ = {{"gain", gain}};
    buffers_ = {{"calls", calls}};
  }
  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    if (!table.defined()) table = at::full({1}, 0.9F);
    if (!at::GradMode::is_enabled()) on_evaluation();
    calls.add_(at::rand({}));
    return {{}, (lq * (gain * table)).repeat_interleave(4, 3).repeat_interleave(4, 4)};
  }

  at::Tensor gain = at::ones({1}).requires_grad_(), calls = at::zeros({}), table;
  std::function<void()> on_evaluation = [] {};
};

/// The same cache in an adapter.
struct CachingAdapter : model::Adapter {
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& /*z_l*/) override {
    if (!is_training() && !table.defined()) table = at::ones({1});
    return table.defined() ? z_h * gain * table : z_h * gain;
  }

  at::Tensor gain = register_parameter("gain", at::ones({1})), table;
};

class EvaluatedModels : public Adapters {
 protected:
  EvaluatedModels() { make_test_set(folder_ / "set"); }

  Overrides evaluated(Overrides more) const {
    more.insert(more.begin(), {"evaluation.datasets=[" + (folder_ / "set").string() + "]",
                               "train.validate_every=1"});
    return more;
  }

  /// Expects that the log of "run" has, at `step`, the evaluator's scores of `model`.
  void expect_scores_of(const std::string& model, std::int64_t step) const {
    eval::ModelEvaluation job{.model = {},
                              .datasets = {folder_ / "set"},
                              .output = folder_ / "out",
                              .published = {},
                              .resume = false};
    job.model.name = folder_ / model;
    job.model.loading.precision = precision_;
    job.model.scene.color_fix = "none";
    eval::EvaluationOptions options;
    options.protocol = eval::load_protocol("dove");
    options.metrics = {"psnr_rgb", "ssim_y"};
    const auto means = evaluate_model(job, options, [](auto&&...) {}).front().result.means;
    ASSERT_EQ(means.size(), 2U);
    const auto curves = read_curves(folder_ / "run");
    for (const auto& [key, mean] : means) {
      EXPECT_THAT(curves.at("evaluation/set/" + key),
                  ::testing::Contains(::testing::Pair(step, ::testing::DoubleNear(mean, 2e-4))))
          << key;
    }
  }

  /// Trains with and without the section.
  void expect_scored_and_unchanged(const Overrides& settings) const {
    for (const char* name : {"run", "plain"}) {
      Overrides own = name == std::string("run") ? evaluated(settings) : settings;
      own.push_back("output=" + (folder_ / name).string());
      open_run(extensions_, own).run();
    }
    expect_scores_of(step_2_, 2);
    const std::string shard = "/checkpoints/step-00000002/optimizer-0-of-1.safetensors";
    ASSERT_NE(read_file("run" + shard), "");
    EXPECT_TRUE(read_file("run" + shard) == read_file("plain" + shard));
  }

  /// Trains a `CachingModel` for three steps, and returns what the run logs.
  std::string train_custom(Overrides more = {}) {
    extensions_.model = [this](auto...) {
      auto made = std::make_unique<CachingModel>();
      latest_ = made.get();
      return made;
    };
    more.insert(more.begin(),
                {"loss.pixel=mse", "train.steps=3", "train.best_metric=set/psnr_rgb"});
    ::testing::internal::CaptureStderr();
    const std::string error = test::error_of([&] { open_run(extensions_, evaluated(more)).run(); });
    const std::string log = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(error, "");
    return log;
  }

  std::vector<std::int64_t> scored() const { return scored_steps(folder_ / "run", "set/psnr_rgb"); }

  CachingModel* latest_ = nullptr;
  at::ScalarType precision_ = at::kFloat;
};

TEST_F(EvaluatedModels, OasisAndItsStartModel) {
  expect_scored_and_unchanged(settings("run", {"train.parts=all", "head_map=all_window"}));
  expect_scores_of("base", 0);
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2));
  EXPECT_TRUE(exists(folder_ / "run/evaluation/set/b.mkv"));
  EXPECT_FALSE(exists(folder_ / "run/best"));
}

TEST_F(EvaluatedModels, ALora) {
  expect_scored_and_unchanged(
      settings("run", {"lora.rank=2", "projector=frozen", "optimizer.lr=0.1"}));
}

TEST_F(EvaluatedModels, APerFrameNetworkInBf16) {
  precision_ = at::kBFloat16;
  expect_scored_and_unchanged(
      {"network={channels: 4, layers: 1}", "loss.pixel=mse", "precision=bf16", "optimizer.lr=0.1"});
  EXPECT_THAT(scored(), ::testing::ElementsAre(1, 2)) << "there is no start model";
}

TEST_F(EvaluatedModels, AnAdapterWithBuffersAndDropout) {
  expect_scored_and_unchanged(settings("run", {active_}));
}

TEST_F(EvaluatedModels, AnAdapterWhoseInstanceTheProgramKeeps) {
  static const CachingAdapter* latest = nullptr;
  static std::once_flag once;
  std::call_once(once, [] {
    model::register_adapter("caching", [](auto&&...) {
      auto made = std::make_shared<CachingAdapter>();
      latest = made.get();
      return made;
    });
  });
  extensions_.on_step = [](StepInfo& info) {
    EXPECT_TRUE(latest->gain.is_same(info.model.trained().back().second)) << info.step;
  };
  train("first", settings("first", {"adapter.name=caching", "train.steps=1"}));
  train("run", evaluated({}), "first/model");
  expect_scores_of("first/model", 0);
  expect_scores_of(step_2_, 2);
}

TEST_F(EvaluatedModels, ACustomModelWhoseInstanceTheProgramKeeps) {
  extensions_.model = [this](auto...) {
    auto made = std::make_unique<CachingModel>();
    latest_ = made.get();
    return made;
  };
  extensions_.on_step = [this](StepInfo& info) { EXPECT_EQ(latest_, &info.model) << info.step; };
  model::set_custom_opener([this](const auto& folder, const auto& options) {
    return open_custom_upscaler(extensions_, folder, options);
  });
  expect_scored_and_unchanged({"loss.pixel=mse"});
  model::set_custom_opener({});
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2));
}

TEST_F(EvaluatedModels, ADueCheckpointIsSavedFirst) {
  bool was_saved = false;
  extensions_.on_step = [&](StepInfo& info) {
    latest_->on_evaluation = [&, step = info.step] {
      if (step == 1) was_saved = exists(folder_ / step_2_);
    };
  };
  train_custom({"train.save_every=2"});
  EXPECT_TRUE(was_saved);
}

TEST_F(EvaluatedModels, ThatCheckpointGetsTheBuffersThatTheCallbackChanges) {
  extensions_.on_step = [this](StepInfo& info) { latest_->calls.fill_(100 * info.step); };
  train_custom({"train.save_every=2"});
  const auto shard = read_checkpoint(folder_ / step_2_).shards.front();
  EXPECT_EQ(shard.at(std::string(kBufferPrefix) + "calls").item<double>(), 200);
}

TEST_F(EvaluatedModels, TheCallbackCanStopOnAScore) {
  const std::string name = "evaluation/set/psnr_rgb";
  double score = 0;
  extensions_.on_step = [&](StepInfo& info) {
    info.stop = info.values.contains(name);
    if (info.stop) score = info.values.at(name);
  };
  train_custom({"train.validate_every=2"});
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 2));
  EXPECT_NEAR(score, read_curves(folder_ / "run").at(name).back().second, 1e-6);
  EXPECT_EQ(step_of_model(folder_ / "run/model"), 2);
  EXPECT_TRUE(exists(folder_ / step_2_));
}

TEST_F(EvaluatedModels, AClipThatIsGoneOrChangedCostsTheScoreButNotBest) {
  extensions_.on_step = [this](StepInfo& info) {
    if (info.step == 1) rename(folder_ / "set/GT/b.mkv", folder_ / "moved.mkv");
    if (info.step == 2) copy(folder_ / "set/GT/a.mkv", folder_ / "set/GT/b.mkv");
  };
  EXPECT_THAT(train_custom(),
              ::testing::ContainsRegex("warning: step 2: set gets no score: [^\n]*GT/b.mkv"));
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1));
  EXPECT_EQ(step_of_model(folder_ / "run/best"), 1);
  EXPECT_EQ(step_of_model(folder_ / "run/model"), 3);
}

TEST_F(EvaluatedModels, RunningOutOfMemoryCostsTheScoreAndKeepsTheTiles) {
  bool fails = false;
  extensions_.on_step = [&](StepInfo& info) {
    fails = info.step == 1;
    latest_->on_evaluation = [&] {
      if (std::exchange(fails, false)) throw std::bad_alloc();
    };
  };
  EXPECT_THAT(train_custom(),
              ::testing::ContainsRegex("warning: step 2: set gets no score: out of memory"));
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 3));
}

TEST_F(EvaluatedModels, OneSetsFailureLeavesTheOtherSetsScoreAndBest) {
  make_test_set(folder_ / "first");
  bool fails = false;
  extensions_.on_step = [&](StepInfo& /*info*/) {
    fails = true;
    latest_->on_evaluation = [&] {
      if (std::exchange(fails, false)) throw std::runtime_error("too large");
    };
  };
  EXPECT_THAT(
      train_custom({fmt::format("evaluation.datasets=[{0}/first, {0}/set]", folder_.string())}),
      ::testing::ContainsRegex("step 2: first gets no score: [^\n]*too large"));
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2, 3));
  EXPECT_TRUE(exists(folder_ / "run/best"));
}

TEST_F(EvaluatedModels, AFullDiskCostsTheScore) {
  std::optional<FileSizeLimit> limit;
  extensions_.on_step = [&](StepInfo& info) {
    limit.reset();
    if (info.step == 1) limit.emplace(4096);
  };
  train_custom();
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 3));
}

}  // namespace
}  // namespace oasis::train::testing
