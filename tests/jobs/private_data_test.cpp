// Runs the programs to test that their reports destroy no file and reveal no secret.
#include <gmock/gmock.h>

#include <string>

#include "../catalogue/http_server.h"
#include "jobs/batch/split_titles.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::jobs {
namespace {

class PrivateData : public test::FolderTest {
 protected:
  PrivateData() { make_clip("in.mkv", "-f lavfi -i testsrc2=s=16x16 -frames:v 1 -c:v ffv1"); }

  int infer(const std::string& arguments) const {
    return shell(test::forked("oasis-infer --threads 1 --model bicubic " + arguments));
  }
};

TEST_F(PrivateData, AReportIsCheckedAgainstTheOtherArguments) {
  write_file("list", "text");
  for (const char* arguments : {"in.mkv out --json in.mkv", "in.mkv out/ --json ./out",
                                "list out --json list", "--json a.mp4 in.mkv out"}) {
    EXPECT_EQ(infer(arguments), 2) << arguments;
    EXPECT_THAT(said(), testing::HasSubstr("--json would write its report to"));
  }
  EXPECT_EQ(shell(test::forked("oasis-models list --json a.yaml")), 2);
  EXPECT_EQ(infer("in.mkv out --json /dev/stdout"), 0);
  EXPECT_THAT(said(), testing::HasSubstr(R"("program": "oasis-infer")"));
}

TEST_F(PrivateData, ThePasswordAndQueryOfAUrlAreNotWritten) {
  const std::string video = read_file("in.mkv");
  const catalogue::HttpServer server([&](const catalogue::Request&) {
    return catalogue::Reply{"HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(video.size()) +
                            "\r\n\r\n" + video};
  });
  const std::string url =
      test::shell_word(server.address("in.mkv?token=sesame.1").replace(0, 7, "http://me:sesame@"));
  for (const char* arguments : {" a.mkv --json r.json", " a.mkv --verify", " b.mkv --plan 2",
                                " b.mkv --part 1", " page.html --preview"}) {
    EXPECT_EQ(infer(url + arguments), 0) << arguments << said();
    EXPECT_THAT(said(), testing::Not(testing::HasSubstr("sesame")));
  }
  EXPECT_EQ(infer(url + "2 b.mkv --part 1"), 2) << "another query names another video";
  EXPECT_EQ(shell("grep -rl sesame ."), 1) << said();
}

TEST_F(PrivateData, TheDoctorWritesATildeForTheHomeFolder) {
  const std::string home = write_file("me (1)/a.pth").parent_path();
  shell("HOME=" + test::shell_word(home + "/") + " oasis-infer --doctor --device cpu --model " +
        test::shell_word(home + "/a.pth"));
  EXPECT_THAT(said(), testing::HasSubstr("~/a.pth"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr(home)));
}

TEST_F(PrivateData, APrintedCommandQuotesNames) {
  write_file("$HOME/VTS_01_2.VOB");
  EXPECT_THAT(split_title_warnings({{write_file("$HOME/VTS_01_1.VOB"), "VTS_01_1.VOB"}}),
              testing::ElementsAre(testing::HasSubstr("/$HOME/VTS_01'_[1-9].VOB")));
}

}  // namespace
}  // namespace oasis::jobs
