#include <thread>

#include "../rank_threads.h"
#include "../train_program.h"
#include "train/distributed/rank_group.h"

namespace oasis::train {
namespace {

class FirstCollective : public TrainProgram {
 protected:
  static constexpr std::chrono::seconds kDeadline{3};

  void SetUp() override { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  /// Rank 0 connects and then waits at a barrier, while rank 1 runs `work` on another thread.
  static void run_with_rank_1(const std::function<void(RankGroup&)>& work,
                              std::chrono::seconds deadline = kDeadline) {
    const int port = free_port();
    const std::jthread other([&] {
      RankGroup ranks({.rank = 1, .world = 2, .local_rank = 1, .port = port}, 3600);
      work(ranks);
    });
    RankGroup({.world = 2, .port = port}, 3600).collectives(c10::kCPU, deadline)->barrier();
  }
};

TEST_F(FirstCollective, AHangEndsTheProcessAndNamesTheRemedy) {
  const auto hang = [](RankGroup& ranks) {
    ranks.rank_0_first([] { std::this_thread::sleep_for(test::kLongestWait); });
    std::_Exit(0);
  };
  EXPECT_EXIT(run_with_rank_1(hang, std::chrono::seconds(1)), ::testing::ExitedWithCode(1),
              "rank 0.*NCCL_P2P_DISABLE=1");
}

TEST_F(FirstCollective, EarlierAndLaterWaitsHaveNoDeadline) {
  const auto be_late = [](RankGroup& ranks) {
    std::this_thread::sleep_for(1.2 * kDeadline);
    const auto comm = ranks.collectives(c10::kCPU, kDeadline);
    std::this_thread::sleep_for(1.2 * kDeadline);
    comm->barrier();
    std::_Exit(0);
  };
  EXPECT_EXIT(run_with_rank_1(be_late), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace oasis::train
