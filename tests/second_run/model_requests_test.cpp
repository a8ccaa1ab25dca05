// Which outputs a batch accepts when the user names no model.
#include <gmock/gmock.h>

#include <string>

#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis {
namespace {

class ModelRequests : public test::FolderTest {
 protected:
  ModelRequests() {
    create_directory(folder_ / "in");
    make_clip("in/a.mkv", "-f lavfi -i testsrc2=s=16x16 -frames:v 5 -c:v ffv1");
  }

  static std::string batch() { return "oasis-infer in out --offline --device cpu --codec ffv1 "; }

  int run(const std::string& options) const {
    return shell("XDG_CONFIG_HOME=$PWD " + test::forked(batch() + options));
  }
};

TEST_F(ModelRequests, AnOutputIsDoneIfItsRequestOrItsModelMatches) {
  ASSERT_EQ(run("--model auto"), 0) << said();  // Offline, that is the bundled model.
  EXPECT_EQ(run(""), 0) << said();
  EXPECT_THAT(said(), testing::HasSubstr("done before"));
  write_file("oasis/catalogue.yaml",
             "models: {realesrgan-x4plus: {summary: a stand-in, author: nobody, licence: MIT, "
             "folder: '" +
                 test::source_dir() + "/models/oasis-student'}}");
  EXPECT_EQ(run("--model auto"), 0) << "a machine that would choose another model\n" << said();
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("model: ")));
  EXPECT_EQ(run("--within 100h"), 6) << said();
}

TEST_F(ModelRequests, NamingTheDefaultModelKeepsItsOutputs) {
  ASSERT_EQ(run(""), 0) << said();
  EXPECT_EQ(run("--model oasis-small-v3"), 0) << said();
  EXPECT_THAT(said(), testing::HasSubstr("done before"));
  EXPECT_EQ(run("--model bicubic"), 6) << said();
}

TEST_F(ModelRequests, OutputsOfAnEarlierDefaultAreKeptWithAWarning) {
  ASSERT_EQ(run("--model bicubic"), 0) << said();
  std::string output = read_file("out/a.mkv");
  const auto short_hash = [](const std::string& text) {
    return test::run_shell("printf '" + text + "' | sha256sum").output.substr(0, 16);
  };
  const std::string request = short_hash("named bicubic");
  output.replace(output.rfind(request), request.size(), short_hash("default"));
  write_file("out/a.mkv", output);  // as if bicubic had been the default

  const std::string advice = "--model oasis-small-v3 --resume --overwrite";
  EXPECT_EQ(run("--resume --overwrite"), 0);
  EXPECT_THAT(said(), testing::ContainsRegex("another model.*" + advice));
  EXPECT_TRUE(read_file("out/a.mkv") == output);
  EXPECT_EQ(run(advice), 0) << said();
  EXPECT_EQ(run(""), 0);
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("warning")));
}

TEST_F(ModelRequests, ADefaultWithNewWeightsIsAnotherRequest) {
  write_file("oasis/default_model", folder_ / "mine");
  create_symlink(test::source_dir() + "/models/oasis-student", folder_ / "mine");
  ASSERT_EQ(run(""), 0) << said();
  remove(folder_ / "mine");
  create_symlink(test::source_dir() + "/models/oasis-tiny", folder_ / "mine");
  EXPECT_EQ(run(""), 6) << said();
}

TEST_F(ModelRequests, TheSettingsOfAnAutomaticallyChosenModelAreChecked) {
  std::filesystem::copy(test::source_dir() + "/models/oasis-tiny", folder_ / "mine");
  write_file("oasis/catalogue.yaml",
             "models: {realesrgan-x4plus: {summary: a stand-in, author: nobody, licence: MIT, "
             "folder: '" +
                 (folder_ / "mine").string() + "'}}");
  ASSERT_EQ(run("--model auto"), 0) << said();
  ASSERT_EQ(shell("sed -i 's/^sigma.*/sigma: 0.1/' mine/model.yaml"), 0);
  EXPECT_EQ(run("--model auto"), 6) << said();
}

TEST_F(ModelRequests, APlanFindsAModelWhosePathIsNotUtf8) {
  create_symlink(test::source_dir() + "/models/oasis-student", folder_ / "\xb7\xe7");
  const std::string job = test::forked("oasis-infer in/a.mkv out.mkv --offline --device cpu ");
  ASSERT_EQ(shell(job + "--plan 1 --model ./\xb7\xe7"), 0) << said();
  EXPECT_EQ(shell(job + "--part 1"), 0) << said();
}

TEST_F(ModelRequests, AJournalKeepsItsModelButDoesNotOverrideANewRequest) {
  {
    const auto hooks = test::FileHooks::interrupt_after(folder_ / "out/a.mkv.part.d/journal.json");
    ASSERT_EQ(shell("cp in/a.mkv in/b.mkv && exec " + batch() + "--resume"), 130) << said();
  }
  write_file("oasis/default_model", "bicubic");
  ASSERT_EQ(run("--resume"), 0) << said();
  EXPECT_THAT(said(), testing::ContainsRegex("out/a.mkv [^\n]*with oasis-small"));
  EXPECT_THAT(said(), testing::ContainsRegex("out/b.mkv [^\n]*with bicubic"));
  EXPECT_EQ(run(""), 6);
  EXPECT_THAT(said(), testing::HasSubstr("1 of 2 files failed"));
}

}  // namespace
}  // namespace oasis
