#include "oasis/nn/head_map.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::nn {
namespace {

const std::string kHeader = "format: 1\nwindow: [3, 5, 5]\nrho: 0.4\nscore: forward_floor\n";
const std::string kRows = "layers:\n  - [global, window, intra]\n  - [intra, intra, global]\n";

HeadMap parse(const std::string& text) {
  const auto path = std::filesystem::path(::testing::TempDir()) / "head_map.yaml";
  std::ofstream(path) << text;
  return read_head_map(path, 2, 3);
}

std::string refusal(const std::string& text) {
  const std::string message = test::error_of(ExitCode::usage, [&] { parse(text); });
  const std::size_t start = message.find("head_map.yaml");
  return message.empty() ? "accepted" : message.substr(start, message.rfind(" (line ") - start);
}

TEST(HeadMap, ReadsKindsInTheOrderOfLayersAndHeads) {
  const auto map = parse(kHeader + "videos: {count: 50, hash: abc}\n" + kRows);
  EXPECT_EQ(map.layers[0], (std::vector<std::string>{"global", "window", "intra"}));
  EXPECT_EQ(map.layers[1], (std::vector<std::string>{"intra", "intra", "global"}));
  EXPECT_EQ(map.window.rows, 5);
  EXPECT_EQ(map.rho, 0.4);
  EXPECT_EQ(map.videos, 50);
  EXPECT_EQ(map.videos_hash, "abc");
}

TEST(HeadMap, KeepsWhateverTheNoteSays) {
  HeadMap map = all_global(1, 2);
  map.note = "on it's \"#1\": {a}.mp4, \u200d\u00e9 \\n";
  const auto path = std::filesystem::path(::testing::TempDir()) / "noted.yaml";
  write_head_map(path, map);
  EXPECT_EQ(read_head_map(path, 1, 2).note, map.note);
}

TEST(HeadMap, NeedsNoProvenance) {
  const auto map = parse("format: 1\nwindow: [1, 3, 3]\n" + kRows);
  EXPECT_FALSE(map.rho.has_value());
  EXPECT_EQ(map.videos, 0);
}

TEST(HeadMap, RefusesWrongNumbersWithTheLine) {
  EXPECT_EQ(refusal(kHeader + "layers:\n  - [global, window, intra]\n"),
            "head_map.yaml:6: the head map has 1 layers, the model 2");
  EXPECT_EQ(refusal(kHeader + kRows + "  - [intra, intra, global]\n"),
            "head_map.yaml:8: the head map has 3 layers, the model 2");
  EXPECT_EQ(refusal(kHeader + "layers:\n  - [global, window, intra]\n  - [intra, intra]\n"),
            "head_map.yaml:7: layer 1 of the head map has 2 heads, the model 3");
}

TEST(HeadMap, RefusesUnknownWordsWithTheLine) {
  const auto with_entry = [](const std::string& name) {
    return refusal(kHeader + "layers:\n  - [global, window, intra]\n  - [intra, " + name +
                   ", global]\n");
  };
  EXPECT_THAT(with_entry("local"),
              testing::MatchesRegex("head_map.yaml:7: unknown attention pattern 'local' "
                                    ".registered: .*global, .*intra, .*window.*"));
  EXPECT_THAT(with_entry("window:3x4x5"),
              testing::StartsWith("head_map.yaml:7: attention pattern 'window:3x4x5': "));
  EXPECT_EQ(refusal(kHeader + "ro: 1\n" + kRows),
            "head_map.yaml:5: unknown key 'ro'; did you mean 'rho'?");
  EXPECT_EQ(refusal("format: 3\nwindow: [3, 5, 5]\n" + kRows),
            "head_map.yaml:1: this program reads formats 1 and 2 only");
  EXPECT_NE(refusal("format: 1\nwindow: [3, 4, 5]\n" + kRows).find("head_map.yaml:2: "),
            std::string::npos);
  EXPECT_NE(refusal("format: 1\nwindow: [3, 5]\n" + kRows).find("head_map.yaml:2: "),
            std::string::npos);
  EXPECT_NE(refusal("format: 1\nwindow: [3, 5, 5]\nrho: 1.5\n" + kRows).find(":3: 'rho'"),
            std::string::npos);
  EXPECT_NE(refusal("window: [3, 5, 5]\n" + kRows).find("'format' is missing"), std::string::npos);
  EXPECT_NE(refusal("format: 1\nwindow: [3, 5, 5]\n").find("'layers' is missing"),
            std::string::npos);
}

TEST(HeadMap, ReadsWhatItWrites) {
  HeadMap map = all_global(2, 3);
  map.layers[1] = {"intra", "window", "global"};
  map.window = {1, 7, 3};
  map.rho = 0.55;
  map.score = "reverse";
  map.videos = 7;
  map.videos_hash = "sha256:12e4";
  map.model = "sha256:00ff";
  map.note = "a \"pattern\": not \\ measured # here";
  const auto path = std::filesystem::path(::testing::TempDir()) / "oasis_head_map_test.yaml";
  write_head_map(path, map);
  const auto read = read_head_map(path, 2, 3);
  std::filesystem::remove(path);
  EXPECT_EQ(read.layers, map.layers);
  EXPECT_EQ(read.window.rows, map.window.rows);
  EXPECT_EQ(read.rho, map.rho);
  EXPECT_EQ(read.score, map.score);
  EXPECT_EQ(read.videos, map.videos);
  EXPECT_EQ(read.model, map.model);
  EXPECT_EQ(read.note, map.note);
  EXPECT_EQ(read.videos_hash, map.videos_hash);
}

TEST(HeadMap, CountsKinds) {
  HeadMap map = all_global(3, 2);
  map.layers[1][0] = "intra";
  map.layers[2] = {"window", "window"};
  EXPECT_EQ(count_heads(map, "global"), 3);
  EXPECT_EQ(count_heads(map, "intra"), 1);
  EXPECT_EQ(count_heads(map, "window"), 2);
  EXPECT_EQ(count_heads(map, "window:3x5x5"), 0);
}

TEST(HeadMap, KeepsParametersAndTheBudget) {
  HeadMap map = all_global(2, 3);
  map.layers[1] = {"window:1x7x3", "window", "window:5x5x5"};
  map.budget = 0.25;
  const auto path = std::filesystem::path(::testing::TempDir()) / "oasis_head_map_budget.yaml";
  write_head_map(path, map);
  const auto read = read_head_map(path, 2, 3);
  std::filesystem::remove(path);
  EXPECT_EQ(read.layers, map.layers);
  EXPECT_EQ(read.budget, 0.25);
  EXPECT_FALSE(read.rho.has_value());
  EXPECT_EQ(refusal(kHeader + "budget: 2\n" + kRows),
            "head_map.yaml:5: 'budget' should be from 0 to 1");
}

TEST(HeadMap, DoesNotWriteWhatItCouldNotRead) {
  HeadMap map = all_global(1, 2);
  map.layers[0][1] = "local";
  const auto path = std::filesystem::path(::testing::TempDir()) / "oasis_head_map_unknown.yaml";
  EXPECT_THROW(write_head_map(path, map), Error);
  EXPECT_FALSE(std::filesystem::exists(path));
}

}  // namespace
}  // namespace oasis::nn
