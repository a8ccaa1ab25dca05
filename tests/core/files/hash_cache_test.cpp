#include "core/files/hash_cache.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <string>

#include "core/files/file_hash.h"
#include "core/files/file_lock.h"
#include "core/files/write_file.h"
#include "support/temporary_folder.h"

namespace oasis {
namespace {

class HashCacheTest : public testing::Test {
 protected:
  void SetUp() override {
    write_file(file_, "weights");
    struct stat status {};
    ASSERT_EQ(::stat(file_.c_str(), &status), 0);
    inode_ = std::to_string(status.st_ino);
  }

  test::TemporaryFolder folder_;
  std::filesystem::path file_ = folder_.path() / "file", records_ = folder_.path() / "cache";
  std::string inode_;
};

TEST_F(HashCacheTest, WaitsForAnotherReaderAndTakesItsHash) {
  const HashCache cache(records_);
  std::future<std::string> found;
  const std::string theirs = "sha256:" + std::string(64, '0');
  {
    FileLock reader(records_ / (inode_ + ".lock"));
    ASSERT_EQ(reader.take(), FileLock::Holder::us);
    found = std::async(std::launch::async, [&] { return cache.hash(file_); });
    EXPECT_EQ(found.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
    const HashCache other(folder_.path() / "other");
    other.refresh(file_);
    std::string state;
    std::ifstream(folder_.path() / "other" / inode_) >> state;
    write_file(records_ / inode_, state + " " + theirs);
  }
  EXPECT_EQ(found.get(), theirs);
}

TEST_F(HashCacheTest, WorksWithoutAWritableFolder) {
  EXPECT_EQ(HashCache(file_ / "below a file").hash(file_), file_hash(file_));
  EXPECT_EQ(HashCache("").hash(file_), file_hash(file_));
  EXPECT_FALSE(std::filesystem::exists(inode_)) << "a record was left in the working directory";
}

}  // namespace
}  // namespace oasis
