// Scores are compared only with those of the same validation clips and settings.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <thread>

#include "../rank_threads.h"
#include "../saved_runs_fixture.h"
#include "train/start_run.h"
#include "trainable/trainable_compact.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class ValidationHistory : public SavedRuns {
 protected:
  void SetUp() override {
    SavedRuns::SetUp();
    add_clip("soft/a.mkv", "testsrc2=size=8x8,scale=64:64");
  }

  void add_clip(const std::string& name, const std::string& source) const {
    make_clip(name, "-f lavfi -i " + source + " -frames:v 9 -c:v ffv1");
  }

  std::string validate(int steps, const std::string& options) const {
    return train(fmt::format("--out run --set train.validation_frames=5 --set train.steps={} {}",
                             steps, options));
  }

  std::string card_of(const std::string& model) const {
    return test::read_file(folder_ / "run" / model / "model.yaml");
  }
};

TEST_F(ValidationHistory, BestStartsAgainWithOtherClipsOrSettingsAndTheEarlierOneIsKept) {
  validate(2, "--set data.validation=soft");
  fs::rename(folder_ / "soft", folder_ / "moved");
  const std::string same = "--set data.validation=moved ";
  EXPECT_THAT(validate(3, same), Not(HasSubstr("start again")));
  const std::string earlier = card_of("best");

  add_clip("moved/b.mkv", "testsrc2=size=64x64");
  EXPECT_THAT(validate(4, same), AllOf(HasSubstr("start again"), HasSubstr("best-before-4")));
  EXPECT_THAT(card_of("best"), HasSubstr(": 4 steps"));
  EXPECT_EQ(card_of("best-before-4"), earlier);

  world_ = 2;
  const std::string longer = same + "--set train.validation_frames=9 ";
  EXPECT_THAT(validate(5, longer), HasSubstr("start again"));
  EXPECT_THAT(card_of("best-before-5"), HasSubstr(": 4 steps"));
  validate(6, longer + "--set train.best_metric=ssim");
  EXPECT_THAT(card_of("best-before-6"), HasSubstr(": 5 steps"));
  EXPECT_THAT(card_of("best"), HasSubstr(": 6 steps"));
}

// NCCL connects at its first collective, and times out after ten minutes. The other ranks must
// therefore not build their model until rank 0 has prepared validation, however long that takes.
TEST_F(ValidationHistory, OtherRanksWaitUntilRank0HasPreparedValidation) {
  test::write_file(folder_ / "custom.yaml",
                   fmt::format("output: {0}/run\nprecision: fp32\nbatch: {{global: 2}}\n"
                               "degradation: bicubic\nloss: {{lpips: off, warp: off}}\n"
                               "data: {{train: {0}/samples, validation: {0}/soft, frames: 5, "
                               "width: 64, height: 64}}\n",
                               folder_.string()));
  const TrainConfig config =
      load_train_config(folder_ / "custom.yaml", {"train.rank_timeout_seconds=3600"},
                        ConfigUse::training, {.model = true});
  const int port = free_port();
  const auto as_rank = [&](int rank) {
    Extensions extensions;
    extensions.model = [&](c10::Device device, c10::ScalarType precision) {
      // Rank 0 creates this folder as the last step of its preparation.
      EXPECT_TRUE(fs::exists(config.output / "pictures")) << "rank " << rank;
      return std::make_unique<TrainableCompact>("", NetworkConfig{4, 0}, 0, device, precision);
    };
    const Placement placement{.rank = rank, .world = 2, .local_rank = rank, .port = port};
    RunSession session(config, placement);
    start_run(session, {"cpu"}, extensions);
  };
  const std::jthread other(as_rank, 1);
  as_rank(0);
}

}  // namespace
}  // namespace oasis::train
