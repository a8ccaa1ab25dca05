// The options that the latest release documents are still understood.
#include <fmt/format.h>

#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include "released.h"
#include "support/paths.h"

namespace oasis::compat {
namespace {

class Options : public Released {
 protected:
  /// Whether the help of a command ("oasis-bench degrade") lists an option.
  bool is_in_help(const std::string& command, const std::string& option) const {
    static std::map<std::string, std::set<std::string>> listed;
    const auto [options, is_new] = listed.try_emplace(command);
    if (is_new) {
      EXPECT_TRUE(succeeds(command + " --help"));
      expect_well_formed(command, said());
      static const std::regex name("\n +(?:-[a-zA-Z],)?(--[a-z0-9-]+)");
      options->second = {std::sregex_token_iterator(said().begin(), said().end(), name, 1),
                         std::sregex_token_iterator()};
    }
    return options->second.contains(option);
  }

  static void expect_well_formed(const std::string& command, const std::string& help) {
    EXPECT_EQ(help.find("ENUM:"), std::string::npos) << command;
    EXPECT_EQ(help.find(" TEXT"), std::string::npos) << command;
    static const std::regex two_defaults(R"(\(default[^()]*\)\s+\(default)");
    static const std::regex one_spelling(R"(\n  --out(put)? )");
    static const std::regex json_flag(R"(\n  --json(?! \[FILE\]))");
    for (const std::regex& fault : {two_defaults, one_spelling, json_flag}) {
      EXPECT_FALSE(std::regex_search(help, fault)) << help;
    }
    // A command that is called by an alias shows its main name. Newer CLI11 prints no label.
    static const std::regex usage_line("\n(?:Usage: )?(oasis-[a-z -]*[a-z])");
    std::smatch usage;
    EXPECT_TRUE(std::regex_search(help, usage, usage_line)) << command;
    std::istringstream lines(help);
    for (std::string line; std::getline(lines, line);) {
      EXPECT_LE(line.size(), 80U) << command << ": " << line;
      if (line.starts_with("  oasis-")) {
        EXPECT_EQ(line.find(usage.str(1)), 2U) << "an example of another command: " << line;
      }
    }
  }
};

TEST_F(Options, OfTheLatestReleaseAreInTheHelp) {
  std::istringstream names(test::read_file(test::source_dir() + "/tests/compat/documented.txt"));
  int count = 0;
  for (std::string line; std::getline(names, line);) {
    const auto space = line.rfind(' ');
    if (space == std::string::npos) continue;  // a header or a target
    EXPECT_TRUE(is_in_help(line.substr(0, space), line.substr(space + 1))) << line;
    ++count;
  }
  EXPECT_GT(count, 300);
}

/// Tests the options that all programs share, on the commands and files of the latest release.
class CommonOptions : public Released {
 protected:
  bool has_said(const std::string& text) const { return said().find(text) != std::string::npos; }
  bool has_field(const std::string& file, const std::string& field) const {
    return read_file(file).find(fmt::format("\"{}\":", field)) != std::string::npos;
  }
};

TEST_P(CommonOptions, OutAndOutputNameTheOutput) {
  for (const char* name : {"clips", "train.yaml"}) copied(name);
  const std::string data = " --config train.yaml --set data.train=clips";
  for (const char* name : {"out", "output"}) {
    fs::create_directories(folder_ / name);
    const auto writes = [&](const std::string& command, const char* output) {
      EXPECT_TRUE(succeeds(fmt::format("{0} --{1} {1}/{2}", command, name, output)));
      EXPECT_TRUE(fs::exists(folder_ / name / output)) << command;
    };
    writes("oasis-infer clips/one.mkv --model bicubic --scale 2", "up.mkv");
    writes("oasis-convert init --size nano", "model");
    writes("oasis-data pack --samples 1" + data, "packed");
    writes("oasis-data preview --samples 1" + data, "preview");
    EXPECT_TRUE(succeeds(
        fmt::format("oasis-eval --{0} {0}/up.mkv --reference {0}/up.mkv --metrics ssim", name)));
  }
  EXPECT_EQ(execute("oasis-convert init --size nano one --out two"), 2) << said();
  EXPECT_EQ(execute("oasis-convert init --size nano"), 2) << said();
}

TEST_P(CommonOptions, TrainAndDataWriteJsonToAFile) {
  for (const char* name : {"clips", "samples", "start", "train.yaml"}) copied(name);
  const std::string train = "oasis-train --config train.yaml --device cpu --threads 1 ";
  ASSERT_TRUE(succeeds(train + "--json trained.json --out elsewhere"));
  EXPECT_TRUE(has_field("trained.json", "step"));
  EXPECT_TRUE(fs::exists(folder_ / "elsewhere/model/model.yaml"));
  ASSERT_TRUE(succeeds(train + "--dry-run --json dry.json"));
  EXPECT_TRUE(has_field("dry.json", "step_seconds"));
  EXPECT_TRUE(has_said("seconds per step")) << said();

  const std::string check = "oasis-data check --config train.yaml --set data.train=clips ";
  ASSERT_TRUE(succeeds(check + "--json checked.json"));
  EXPECT_TRUE(has_field("checked.json", "videos"));
  ASSERT_TRUE(succeeds(check + "--json"));
  EXPECT_TRUE(has_said("\"videos\":")) << said();
}

TEST_P(CommonOptions, VerifyTellsTheJsonFileFromTheModelFolder) {
  ASSERT_TRUE(succeeds("oasis-convert init --size nano model"));
  EXPECT_TRUE(succeeds("oasis-convert verify model --json"));
  EXPECT_TRUE(has_said("\"files\":"));
  EXPECT_TRUE(succeeds("oasis-convert verify --json before.json model"));
  EXPECT_TRUE(has_field("before.json", "files"));
  EXPECT_TRUE(succeeds("oasis-convert verify model --json after.json"));
  EXPECT_TRUE(has_field("after.json", "files"));
  EXPECT_EQ(execute("oasis-convert verify --json"), 2) << said();
}

TEST_P(CommonOptions, VersionKeepsItsFormatAndDoctorAddsTheCommit) {
  ASSERT_TRUE(succeeds("oasis-infer --version"));
  EXPECT_TRUE(std::regex_match(said(), std::regex(R"(oasis-infer \d+\.\d+\.\d+\n)"))) << said();
  execute("oasis-infer --doctor --device cpu --offline");
  EXPECT_TRUE(std::regex_search(said(), std::regex("\ncommit +([0-9a-f]{12,}|unknown)\n")))
      << said();
}

INSTANTIATE_TEST_SUITE_P(, CommonOptions, testing::Values("be821bc3"), commit_of);

}  // namespace
}  // namespace oasis::compat
