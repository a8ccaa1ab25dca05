#include "train/distributed/rank_watch.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>
#include <vector>

#include "../rank_threads.h"
#include "support/waiting.h"
#include "train/distributed/comm.h"

namespace oasis::train {
namespace {

using std::chrono::milliseconds;

/// Ten heartbeats, so that a busy machine does not make a rank look dead.
constexpr std::chrono::seconds kRankTimeout{3};

/// Ranks as threads of one process on one store.
class RankWatchTest : public ::testing::Test {
 protected:
  struct Loss {
    ExitCode code;
    std::string message;
  };

  RankWatchTest() : store_(c10::make_intrusive<c10d::HashStore>()), groups_(3), losses_(3) {
    std::vector<std::thread> threads;
    for (int rank = 0; rank < 3; ++rank) {
      threads.emplace_back(
          [this, rank] { groups_[static_cast<std::size_t>(rank)] = gloo_group(store_, rank, 3); });
    }
    for (auto& thread : threads) thread.join();
  }

  std::unique_ptr<RankWatch> watch(int rank) {
    const auto index = static_cast<std::size_t>(rank);
    return std::make_unique<RankWatch>(std::move(groups_[index]), store_, rank == 0,
                                       kRankTimeout.count(),
                                       [this, index](ExitCode code, const std::string& message) {
                                         losses_[index].set_value({code, message});
                                       });
  }

  std::future<Loss> loss(int rank) { return losses_[static_cast<std::size_t>(rank)].get_future(); }

  c10::intrusive_ptr<c10d::HashStore> store_;
  std::vector<c10::intrusive_ptr<c10d::Backend>> groups_;
  std::vector<std::promise<Loss>> losses_;
};

TEST_F(RankWatchTest, ThoseThatAreAliveAndThoseThatHaveFinishedAreNotMissed) {
  auto lost = loss(0);
  auto rank_0 = watch(0), rank_1 = watch(1), rank_2 = watch(2);
  EXPECT_EQ(lost.wait_for(kRankTimeout * 1.5), std::future_status::timeout);
  std::thread first([&] { rank_1.reset(); });
  std::thread second([&] { rank_2.reset(); });
  EXPECT_EQ(lost.wait_for(milliseconds(300)), std::future_status::timeout);
  rank_0.reset();
  first.join();
  second.join();
  EXPECT_EQ(lost.wait_for(milliseconds(0)), std::future_status::timeout);
}

TEST_F(RankWatchTest, ASilentOneIsNamedToAll) {
  auto first = loss(0);
  auto second = loss(2);
  const auto rank_0 = watch(0), rank_2 = watch(2);
  for (auto* lost : {&first, &second}) {
    ASSERT_EQ(lost->wait_for(test::kLongestWait), std::future_status::ready);
    EXPECT_EQ(lost->get().message, "rank 1 has died or cannot be reached");
  }
}

TEST_F(RankWatchTest, AFailureIsToldToAll) {
  auto first = loss(0);
  auto second = loss(2);
  const auto rank_0 = watch(0), rank_1 = watch(1), rank_2 = watch(2);
  rank_1->tell_failure(ExitCode::unreadable_input, "no such file");
  for (auto* lost : {&first, &second}) {
    ASSERT_EQ(lost->wait_for(test::kLongestWait), std::future_status::ready);
    const Loss what = lost->get();
    EXPECT_EQ(what.code, ExitCode::unreadable_input);
    EXPECT_EQ(what.message, "rank 1 has failed: no such file");
  }
}

}  // namespace
}  // namespace oasis::train
