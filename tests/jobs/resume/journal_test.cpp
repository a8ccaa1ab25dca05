#include "jobs/resume/journal.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <functional>
#include <string>

#include "oasis/core/error.h"
#include "support/temporary_folder.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

class JournalTest : public testing::Test {
 protected:
  static std::string message_of(const std::function<void()>& work, ExitCode code) {
    try {
      work();
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), code) << error.what();
      return error.what();
    }
    ADD_FAILURE() << "no error";
    return {};
  }

  const test::TemporaryFolder root_;
  const fs::path folder_ = Journal::folder_of(root_.path() / "out.mp4");
};

TEST_F(JournalTest, LiesBesideTheOutput) {
  EXPECT_EQ(Journal::folder_of("a/b.mp4"), fs::path("a/b.mp4.part.d"));
  EXPECT_EQ(Journal::folder_of("a/frames/"), fs::path("a/frames.part.d"));
}

TEST_F(JournalTest, GoesOnWithTheSameWork) {
  {
    const Journal first(folder_, {{"model", "a"}, {"chunk", "33"}}, {{"budget", "100"}});
    EXPECT_FALSE(first.continues());
    EXPECT_EQ(first.settled("budget"), "100");
  }
  std::ofstream(folder_ / "000001.packets") << "x";
  Journal second(folder_, {{"model", "a"}, {"chunk", "33"}}, {{"budget", "50"}});
  EXPECT_TRUE(second.continues());
  EXPECT_EQ(second.settled("budget"), "100");
  EXPECT_EQ(second.settled("nothing"), "");
  EXPECT_TRUE(fs::exists(folder_ / "000001.packets"));
  second.remove();
  EXPECT_FALSE(fs::exists(folder_));
}

TEST_F(JournalTest, NamesWhatDiffers) {
  { const Journal first(folder_, {{"model", "a"}, {"chunk", "33"}}, {}); }
  const auto open = [&] { const Journal other(folder_, {{"model", "a"}, {"chunk", "17"}}, {}); };
  const std::string message = message_of(open, ExitCode::usage);
  EXPECT_NE(message.find("chunk (33, now 17)"), std::string::npos) << message;
  EXPECT_TRUE(fs::exists(folder_ / "journal.json"));
}

TEST_F(JournalTest, RefusesABrokenOne) {
  fs::create_directories(folder_);
  for (const char* text :
       {"", "{", "[1]", "{\"format\": 2}", "{\"format\":1,\"work\":{\"a\":1}}"}) {
    std::ofstream(folder_ / "journal.json") << text;
    message_of([&] { const Journal journal(folder_, {{"a", "1"}}, {}); }, ExitCode::failed);
  }
}

TEST_F(JournalTest, LeavesForeignFoldersAlone) {
  fs::create_directories(folder_);
  std::ofstream(folder_ / "000001.packets") << "left without a journal";
  { const Journal journal(folder_, {}, {}); }
  EXPECT_FALSE(fs::exists(folder_ / "000001.packets"));
  fs::remove(folder_ / "journal.json");
  std::ofstream(folder_ / "letters.txt") << "mine";
  message_of([&] { const Journal journal(folder_, {}, {}); }, ExitCode::usage);
  EXPECT_TRUE(fs::exists(folder_ / "letters.txt"));
}

}  // namespace
}  // namespace oasis::jobs
