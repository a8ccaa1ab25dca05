#ifdef OASIS_WITH_MEDIA

#include "routing/media/statistics_store.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <unistd.h>

#include <filesystem>
#include <string>

namespace oasis::routing {
namespace {

namespace fs = std::filesystem;

class StatisticsStoreTest : public testing::Test {
 protected:
  void SetUp() override {
    folder_ = fs::temp_directory_path() / ("oasis_statistics_" + std::to_string(::getpid()));
    fs::remove_all(folder_);
  }
  void TearDown() override { fs::remove_all(folder_); }

  fs::path folder_;
  at::Tensor scores_ = at::arange(36, at::kDouble).div(3).add(1e-17).view({2, 3, 3, 2});
};

TEST_F(StatisticsStoreTest, GivesBackTheSameBits) {
  const StatisticsStore store(folder_, "settings");
  EXPECT_FALSE(store.find({"clips/a b.mp4", "clips/a b.mp4", 1234}));
  store.save({"clips/a b.mp4", "clips/a b.mp4", 1234}, scores_);
  const auto found = store.find({"clips/a b.mp4", "clips/a b.mp4", 1234});
  ASSERT_TRUE(found);
  EXPECT_TRUE(at::equal(*found, scores_));
}

TEST_F(StatisticsStoreTest, IgnoresOtherSettingsOtherFilesAndDamage) {
  const StatisticsStore store(folder_, "settings");
  store.save({"clips/a b.mp4", "clips/a b.mp4", 1234}, scores_);
  EXPECT_FALSE(StatisticsStore(folder_, "other").find({"clips/a b.mp4", "clips/a b.mp4", 1234}));
  EXPECT_FALSE(store.find({"clips/a b.mp4", "clips/a b.mp4", 1235}));
  EXPECT_FALSE(store.find({"other/a b.mp4", "other/a b.mp4", 1234}));
  for (const auto& entry : fs::directory_iterator(folder_)) {
    fs::resize_file(entry.path(), fs::file_size(entry.path()) / 2);
  }
  EXPECT_FALSE(store.find({"clips/a b.mp4", "clips/a b.mp4", 1234}));
}

}  // namespace
}  // namespace oasis::routing

#endif  // OASIS_WITH_MEDIA
