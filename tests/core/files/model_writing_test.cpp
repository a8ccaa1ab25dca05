#include "core/files/model_writing.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include "core/files/copy_bytes.h"
#include "core/files/file_hash.h"
#include "core/files/write_file.h"
#include "support/folder_test.h"
#include "support/waiting.h"

namespace oasis {
namespace {

class ModelWritingTest : public test::FolderTest {
 protected:
  static std::string hash_of(const std::string& bytes) { return Sha256().add(bytes).finish(); }

  /// Replaces the content in place, so that only reading the file can reveal the change.
  static void overwrite_unnoticed(const std::filesystem::path& file, const std::string& bytes) {
    const auto time = std::filesystem::last_write_time(file);
    std::ofstream(file, std::ios::in) << bytes;
    std::filesystem::last_write_time(file, time);
  }
};

TEST_F(ModelWritingTest, AFileIsNotReadAgainForItsHash) {
  {
    const ModelWriting writing({});
    oasis::write_file(folder_ / "written", "one");
    copy_bytes(folder_ / "written", folder_ / "copied");
    std::filesystem::rename(folder_ / "written", folder_ / "renamed");
    for (const char* name : {"renamed", "copied"}) {
      overwrite_unnoticed(folder_ / name, "two");
      EXPECT_EQ(file_hash(folder_ / name), hash_of("one")) << name;
    }
  }
  EXPECT_EQ(file_hash(folder_ / "copied"), hash_of("two"));
}

TEST_F(ModelWritingTest, AChangedFileIsRead) {
  const ModelWriting writing({});
  const auto file = folder_ / "weights";
  oasis::write_file(file, "one");
  oasis::write_file(file, "two");
  EXPECT_EQ(file_hash(file), hash_of("two"));
  overwrite_unnoticed(file, "six");
  std::filesystem::last_write_time(file,
                                   std::filesystem::last_write_time(file) + std::chrono::hours(1));
  EXPECT_EQ(file_hash(file), hash_of("six"));
}

TEST_F(ModelWritingTest, AFileThatWasNotHashedWhileWrittenIsRead) {
  const ModelWriting writing({.interruptible = false, .hashes_writes = false});
  oasis::write_file(folder_ / "weights", "one");
  EXPECT_EQ(file_hash(folder_ / "weights"), hash_of("one"));
}

TEST_F(ModelWritingTest, ALongWriteShowsItsProgress) {
  Progress::silence(false);
  const int saved = ::dup(STDERR_FILENO), log = ::open(write_file("log").c_str(), O_WRONLY);
  ::dup2(log, STDERR_FILENO);
  const ModelWriting writing({});
  WholeFile file(folder_ / "dit.safetensors", 5'000'000);
  const std::string bytes(2'000'000, 'x');
  file.write(bytes.data(), bytes.size());
  const auto shown = test::eventually([&] {
    return read_file("log").find("writing dit.safetensors: 2/5 MB") != std::string::npos;
  });
  file.finish();
  ::dup2(saved, STDERR_FILENO);
  ::close(saved);
  ::close(log);
  EXPECT_TRUE(shown) << read_file("log");
}

}  // namespace
}  // namespace oasis
