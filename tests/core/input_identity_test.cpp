#include "core/files/input_identity.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "core/files/utf8_name.h"
#include "support/folder_test.h"
#include "support/waiting.h"

namespace oasis {
namespace {

class InputIdentityTest : public test::FolderTest {
 protected:
  InputIdentity of(const std::string& name, bool hashes = true) const {
    const auto is_png = [](const std::filesystem::path& file) {
      return file.extension() == ".png";
    };
    return {folder_ / name, is_png, hashes};
  }
};

TEST_F(InputIdentityTest, EveryByteCountsOnceTheStampDiffers) {
  std::string bytes(3'000'000, 'x');
  write_file("a", bytes);
  const std::string stored = of("a").record();
  ASSERT_EQ(shell("touch -d @1000 a"), 0);
  EXPECT_FALSE(of("a").has_stamp(stored));
  EXPECT_TRUE(of("a").matches(stored));
  bytes[2'345'678] = 'y';
  write_file("a", bytes);
  ASSERT_EQ(shell("touch -d @1000 a"), 0);
  EXPECT_FALSE(of("a").matches(stored));
}

TEST_F(InputIdentityTest, ACopyIsNotHashedAgainUntilItChanges) {
  constexpr int kSize = 2'000'000;
  const auto bytes_read = [] {
    std::string name;
    std::int64_t bytes = 0;
    std::ifstream("/proc/self/io") >> name >> bytes;
    return bytes;
  };
  for (const std::string input : {"a/1.png", "a"}) {
    write_file("a/1.png", std::string(kSize, 'x'));
    const std::string stored = of(input).record();
    ASSERT_EQ(shell("touch -d @1000 a/1.png"), 0);
    // A hash is not kept within the clock tick of the last change.
    ASSERT_TRUE(test::eventually([&] {
      const std::int64_t before = bytes_read();
      return of(input).matches(stored) && before > 0 && bytes_read() - before < kSize;
    }));
    write_file("a/1.png", std::string(kSize, 'y'));
    ASSERT_EQ(shell("touch -d @1000 a/1.png"), 0);
    EXPECT_FALSE(of(input).matches(stored));
  }
}

TEST_F(InputIdentityTest, ContentIsReadOnceAndNotForAnEqualStamp) {
  ASSERT_EQ(shell("echo one > a && touch -d @1000 a"), 0);
  const InputIdentity first = of("a");
  const std::string stored = InputIdentity(first).record("name");
  ASSERT_EQ(shell("echo two > a && touch -d @1000 a"), 0);
  EXPECT_EQ(first.record("name"), stored);
  EXPECT_TRUE(of("a").matches(stored, "name"));
  EXPECT_FALSE(of("a").matches(stored, "another name"));
}

TEST_F(InputIdentityTest, AFolderIsTheNamesAndBytesOfItsSelectedFiles) {
  write_file("a/1.png", "one");
  write_file("a/2.png", "two");
  const std::string stored = of("a").record();
  write_file("a/Thumbs.db", "other");
  EXPECT_TRUE(of("a").matches(stored));
  ASSERT_EQ(shell("cp -r a b && mv b/2.png b/3.png && printf owt > a/2.png"), 0);
  EXPECT_FALSE(of("a").matches(stored));
  EXPECT_FALSE(of("b").matches(stored));
}

TEST_F(InputIdentityTest, UnknownContentMatchesNothing) {
  ASSERT_EQ(shell("mkfifo pipe && echo one > a"), 0);
  EXPECT_EQ(of("pipe").content(), "");
  EXPECT_EQ(of("missing").content(), "");
  const std::string stored = of("a", /*hashes=*/false).record();
  EXPECT_TRUE(of("a", /*hashes=*/false).matches(stored));
  ASSERT_EQ(shell("touch -d @1000 a"), 0);
  EXPECT_FALSE(of("a", /*hashes=*/false).matches(stored));
}

TEST(Utf8Name, EscapesOnlyInvalidText) {
  EXPECT_EQ(utf8_name("caf\xc3\xa9 100%.mp4"), "caf\xc3\xa9 100%.mp4");
  EXPECT_EQ(utf8_name("caf\xe9.mp4"), "caf%E9.mp4");
}

}  // namespace
}  // namespace oasis
