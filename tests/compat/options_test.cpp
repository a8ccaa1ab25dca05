// Options and scripts of released versions are still understood.
#include <fmt/format.h>

#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "eval/clip_store.h"
#include "released.h"
#include "support/paths.h"

namespace oasis::compat {
namespace {

struct Call {
  std::string arguments;
  std::string answer;  ///< text that the program's output must contain
};

/// Commands that use options which `--help` no longer lists.
const std::vector<Call> kHiddenOptions = {
    {"oasis-bench model --size nano --width 16 --height 16 --frames 1 --repeat 1", "oasis-nano"},
    {"oasis-bench attention --batch 2 --grid 1 4 4 --heads 1 --head-dim 16 --repeat 1", "2"},
    {"oasis-bench train-step --size nano --lpips off --flow off --no-latent --width 64 --height 64 "
     "--frames 1 --batch 1 --repeat 1",
     "step seconds"},
    {"oasis-bench train-step --size wan-1.3b --plan", "141 GB"},
    {"oasis-bench degrade --whole --draws 1 --plain-draws 1 --seed 2 --frames 2 --width 64 "
     "--height "
     "64",
     "the plain operators have been removed"},
    {"oasis-train --config train.yaml --set data.train=clips --check-data", "usable: 1 videos"},
    {"oasis-train --config train.yaml --set data.train=clips --preview 1", "preview.png"},
    {"oasis-train --config train.yaml --set data.train=clips --degrade-to new --samples 1",
     "1/1 samples"},
    {"oasis-train --config train.yaml --set data.train=clips --degrade-to set --whole --seeds 1 "
     "--frames 5",
     "1 clips with 1 variants in set"},
    {"oasis-eval --bars bars.yaml --compare base method --markdown report.md --json report.json",
     "Not every bar is met"},
};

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

  static bool is_called(const std::string& command, const std::string& option) {
    return std::any_of(kHiddenOptions.begin(), kHiddenOptions.end(), [&](const Call& call) {
      return call.arguments.starts_with(command + " ") &&
             (call.arguments + " ").find(" " + option + " ") != std::string::npos;
    });
  }
};

TEST_P(Options, AreInTheHelpOrCalledHere) {
  std::istringstream options(read_file(kept("options.txt")));
  int count = 0;
  for (std::string line; std::getline(options, line); ++count) {
    const auto space = line.rfind(' ');
    const std::string command = line.substr(0, space), option = line.substr(space + 1);
    const std::string program = command.substr(0, command.find(' '));
    EXPECT_TRUE(is_in_help(command, option) || is_in_help(program, option) ||
                is_called(command, option))
        << line;
  }
  EXPECT_GT(count, 150);
}

INSTANTIATE_TEST_SUITE_P(, Options, testing::ValuesIn(releases_with("options.txt")), commit_of);

class NewOptions : public Options {};

TEST_P(NewOptions, AreInTheHelp) {
  std::istringstream options(read_file(kept("new_options.txt")));
  int count = 0;
  for (std::string line; std::getline(options, line); ++count) {
    const auto space = line.rfind(' ');
    EXPECT_TRUE(is_in_help(line.substr(0, space), line.substr(space + 1))) << line;
  }
  EXPECT_GT(count, 1);
}

INSTANTIATE_TEST_SUITE_P(, NewOptions, testing::ValuesIn(releases_with("new_options.txt")),
                         commit_of);

class Calls : public Options {};

TEST_P(Calls, DoWhatTheyDid) {
  for (const char* place : {"base/clean", "method/clean"}) {
    fs::create_directories(folder_ / place);
    fs::copy(kept("results.json"), folder_ / place / "seed0.json");
  }
  copied("train.yaml");
  copied("clips");
  std::ofstream(folder_ / "bars.yaml")
      << "name: small\nsets: [{name: clean, about: text, bars: [{metric: psnr_y, rule: ratio, bar: "
         "1.0}, {metric: ssim_y, rule: every_clip}]}]\n";
  for (const auto& [arguments, answer] : kHiddenOptions) {
    EXPECT_TRUE(succeeds(arguments));
    EXPECT_NE(said().find(answer), std::string::npos) << arguments << "\n" << said();
  }
  EXPECT_NE(read_file(folder_ / "report.md").find("| clean | psnr_y | at most x1"),
            std::string::npos);
  EXPECT_NE(read_file(folder_ / "report.json").find("\"passed\": false"), std::string::npos);
}

TEST_P(Calls, ScriptsLeadToWhatDoesItNow) {
  const std::string scripts = test::source_dir() + "/scripts/";
  for (const char* script : {"train_tiny", "evaluate_tiny", "ablate_tiny"}) {
    EXPECT_EQ(shell(scripts + script + " --help"), 0) << said();
    EXPECT_NE(said().find("OUT"), std::string::npos) << said();
    EXPECT_EQ(shell(scripts + script + " --no-such-option x"), 2) << said();
  }
  EXPECT_EQ(run_script(fmt::format("evaluate_tiny {} out --sets clean --frames 2 --model {}",
                                   kept("clips").string(), kept("run/model").string()),
                       {"oasis-data", "oasis-infer", "oasis-eval"}),
            0)
      << said();
  EXPECT_NE(read_file(folder_ / "out/report.md").find("| clean | psnr_y |"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(, Calls, testing::Values("ec361b7"), commit_of);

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
  for (const char* arguments : {"--json model", "--json model --quiet", "model --json",
                                "--json=true model", "--json --json model"}) {
    EXPECT_TRUE(succeeds(fmt::format("oasis-convert verify {}", arguments)));
    EXPECT_TRUE(has_said("\"files\":")) << arguments;
  }
  EXPECT_TRUE(succeeds("oasis-convert verify --json=false model"));
  EXPECT_FALSE(has_said("\"files\":") || fs::exists(folder_ / "false"));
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

TEST_P(CommonOptions, CachedScoresOutliveTheVersionNumber) {
  eval::ClipPair pair;
  pair.output = pair.reference = pair.input = kept("clips/one.mkv");
  EXPECT_TRUE(eval::clip_key(pair, {}, "").starts_with("oasis-eval 0.1.0\n"));
}

INSTANTIATE_TEST_SUITE_P(, CommonOptions, testing::Values("be821bc3"), commit_of);

}  // namespace
}  // namespace oasis::compat
