#include "checkpoint/tensor_file.h"

#include <ATen/Functions.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>

#include "checkpoint/safetensors.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::checkpoint {
namespace {

class TensorFileTest : public test::FolderTest {
 protected:
  TensorFileTest() {
    write_safetensors(path_, {{"net.a", at::ones({3})}, {"net.b", values_}});
    write_safetensors(other_, {{"net.a", at::ones({3})}, {"net.b", -values_}});
    // Two writes in quick succession could get the same time.
    last_write_time(path_, last_write_time(path_) - std::chrono::hours(1));
  }

  at::Tensor read(const TensorFile& file, at::ScalarType dtype = at::kFloat) const {
    at::Tensor target = at::empty(values_.sizes(), dtype);
    file.read_into("net.b", target);
    return target;
  }

  const at::Tensor values_ = at::randn({7, 10001});  // several pieces of a cast, and a rest
  const std::filesystem::path path_ = folder_ / "a.safetensors", other_ = folder_ / "b.safetensors";
};

TEST_F(TensorFileTest, ReadsAndCastsAsLibTorchDoes) {
  const TensorFile file(path_);
  EXPECT_EQ(file.layout().at("net.b").sizes(), values_.sizes());
  for (const auto dtype : {at::kFloat, at::kBFloat16, at::kDouble}) {
    EXPECT_TRUE(read(file, dtype).equal(values_.to(dtype))) << dtype;
  }
}

TEST_F(TensorFileTest, ReadsRenamedTensors) {
  const TensorFile file(path_, [](const StateDict& all) { return below_prefix(all, "net."); });
  const at::Tensor target = at::empty_like(values_);
  file.read_into("b", target);
  EXPECT_TRUE(target.equal(values_));
}

TEST_F(TensorFileTest, OutlivesRenamingReplacingAndDeleting) {
  const TensorFile file(path_);
  std::filesystem::rename(path_, folder_ / "moved");
  EXPECT_TRUE(read(file).equal(values_));
  std::filesystem::rename(other_, path_);
  std::filesystem::remove(folder_ / "moved");
  EXPECT_TRUE(read(file).equal(values_));
}

TEST_F(TensorFileTest, FailsIfOverwrittenOrTruncated) {
  const TensorFile file(path_);
  for (const char* command : {"cp b.safetensors a.safetensors", "truncate -s 0 a.safetensors"}) {
    ASSERT_EQ(shell(command), 0);
    EXPECT_THAT(test::error_of(ExitCode::failed, [&] { read(file); }),
                ::testing::HasSubstr("a.safetensors: the file was changed"));
  }
}

TEST_F(TensorFileTest, OnlyFilesOnKnownFileSystemsAreLocal) {
  EXPECT_FALSE(is_local_file("/proc/self/status"));
  EXPECT_FALSE(is_local_file(folder_));
  EXPECT_FALSE(is_local_file(folder_ / "absent"));
}

}  // namespace
}  // namespace oasis::checkpoint
