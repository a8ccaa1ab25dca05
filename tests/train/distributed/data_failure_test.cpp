// A run whose data fails saves its last finished step, on any number of ranks.
#include <gmock/gmock.h>

#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "../rank_threads.h"
#include "../small_run.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"
#include "train/loop/training_loop.h"

namespace oasis::train {
namespace {

/// Cannot read the sample `lost`, and fills the sample `broken` with NaN.
class VanishingWaves : public testing::WavesSource {
 public:
  explicit VanishingWaves(int lost = -1, int broken = -1)
      : WavesSource(testing::kSmallSide), lost_(lost), broken_(broken) {}

  data::TrainingSample sample(std::uint64_t uid) const override {
    if (static_cast<int>(uid) == lost_) throw Error(ExitCode::unreadable_input, "the disk is gone");
    data::TrainingSample sample = WavesSource::sample(uid);
    if (static_cast<int>(uid) == broken_) sample.hq.fill_(NAN);
    return sample;
  }

 private:
  int lost_, broken_;
};

class DataOutage : public test::FolderTest {
 protected:
  using Messages = std::vector<std::string>;

  DataOutage() { model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 3); }

  /// Starts or resumes a run of three steps with six samples each. Returns each rank's error.
  Messages train(const std::string& output, int world, const VanishingWaves& source,
                 const Validation& validation = {}) const {
    TrainConfig config = testing::small_run(folder_, output, 3);
    config.parts = TrainedParts::all;
    config.precision = "fp32";
    config.global_batch = 6;
    const auto store = c10::make_intrusive<c10d::HashStore>();
    Messages errors(world);
    const auto run_rank = [&](int rank) {
      const Comm comm = world == 1 ? Comm() : Comm(gloo_group(store, rank, world));
      try {
        Trainer trainer(config, std::make_shared<VanishingWaves>(source), c10::Device(c10::kCPU),
                        std::make_shared<Comm>(comm), validation);
        trainer.resume();
        trainer.run();
      } catch (const Error& error) {
        EXPECT_EQ(error.code(), ExitCode::unreadable_input);
        errors[rank] = error.what();
      }
    };
    std::vector<std::thread> ranks(world);
    for (int rank = 0; rank < world; ++rank) ranks[rank] = std::thread(run_rank, rank);
    for (std::thread& rank : ranks) rank.join();
    return errors;
  }

  std::vector<std::int64_t> checkpoints(const std::string& output) const {
    return CheckpointFolder(folder_ / output).steps();
  }

  void expect_exact_resume(int world) const {
    EXPECT_THAT(checkpoints("run"), ::testing::ElementsAre(1, 2));
    for (const char* output : {"run", "whole"}) {
      ASSERT_EQ(train(output, world, VanishingWaves()), Messages(world));
    }
    for (const std::string part : {"projector", "dit", "decoder"}) {
      const std::string file = "/" + part + ".safetensors";
      EXPECT_TRUE(read_file("run/model" + file) == read_file("whole/model" + file)) << part;
    }
  }
};

TEST_F(DataOutage, BeforeOrDuringAccumulationLosesNoStep) {
  for (const int lost : {6, 6, 15}) {
    EXPECT_EQ(train("run", 1, VanishingWaves(lost)), Messages{"the disk is gone"});
  }
  expect_exact_resume(1);
}

TEST_F(DataOutage, OfOneRankMakesAllRanksSave) {
  const auto names = [](const char* rank) { return ::testing::StartsWith(rank); };
  EXPECT_THAT(train("run", 3, VanishingWaves(6)),
              ::testing::ElementsAre("the disk is gone", names("rank 0"), names("rank 0")));
  EXPECT_THAT(train("run", 3, VanishingWaves(15)),
              ::testing::ElementsAre(names("rank 1"), "the disk is gone", names("rank 1")));
  expect_exact_resume(3);
}

TEST_F(DataOutage, OfTheValidationClipsSavesToo) {
  const auto validation = [](auto& /*model*/, std::int64_t step) {
    if (step > 0) throw Error(ExitCode::unreadable_input, "the disk is gone");
    return ValidationResult();
  };
  EXPECT_THAT(train("run", 2, VanishingWaves(), validation),
              ::testing::ElementsAre("the disk is gone", ::testing::StartsWith("rank 0")));
  EXPECT_THAT(checkpoints("run"), ::testing::ElementsAre(3));
}

TEST_F(DataOutage, SavesNeitherStepZeroNorAStepWithoutAFiniteGradient) {
  for (const VanishingWaves& source : {VanishingWaves(1), VanishingWaves(6, 5)}) {
    EXPECT_EQ(train("run", 1, source), Messages{"the disk is gone"});
    EXPECT_TRUE(checkpoints("run").empty());
  }
}

}  // namespace
}  // namespace oasis::train
