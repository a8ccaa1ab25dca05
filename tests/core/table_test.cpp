#include "core/table.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "core/terminal.h"

namespace oasis {
namespace {

using TableRows = std::vector<std::vector<std::string>>;

const TableRows kScores = {{"clip", "PSNR", "SSIM", "LPIPS"}, {"dog", "31.25", "0.9012", "0.1234"}};

TEST(Table, IsSplitOnlyIfItExceedsTheWidth) {
  const std::string whole =
      "clip   PSNR    SSIM   LPIPS\n"
      "dog   31.25  0.9012  0.1234\n";
  EXPECT_EQ(format_table(kScores), whole);
  EXPECT_EQ(format_table(kScores, {.width = 27}), whole);
  EXPECT_EQ(format_table(kScores, {.width = 26}),
            "clip   PSNR    SSIM\n"
            "dog   31.25  0.9012\n"
            "\n"
            "clip   LPIPS\n"
            "dog   0.1234\n");
}

TEST(Table, EachBlockRepeatsAllLabels) {
  const TableRows rows = {{"set", "method", "PSNR", "SSIM"}, {"UDM10", "ours", "31.25", "0.9012"}};
  EXPECT_EQ(format_table(rows, {.width = 26, .labels = 2}),
            "set    method   PSNR\n"
            "UDM10  ours    31.25\n"
            "\n"
            "set    method    SSIM\n"
            "UDM10  ours    0.9012\n");
}

TEST(Table, ALongLabelGetsItsOwnLine) {
  const TableRows rows = {{"clip", "PSNR"}, {"a rather long name", "31.25"}, {"dog", "30.00"}};
  EXPECT_EQ(format_table(rows, {.width = 20}),
            "clip         PSNR\n"
            "a rather long name\n"
            "            31.25\n"
            "dog         30.00\n");
}

TEST(Table, CountsColumnsAndNotBytes) {
  const TableRows rows = {{"clip", "PSNR"}, {"東京", "31.25"}, {"cafe\u0301", "30.00"}};
  EXPECT_EQ(format_table(rows, {.width = 11}), "clip   PSNR\n東京  31.25\ncafe\u0301  30.00\n");
}

TEST(Table, KeepsEveryNumberAtAnyWidth) {
  for (std::size_t width = 1; width < 30; ++width) {
    const std::string text = format_table(kScores, {.width = width});
    for (const std::string& cell : kScores.back()) EXPECT_NE(text.find(cell), std::string::npos);
    if (width < 8) continue;  // A number and its gap need that much.
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), width) << text;
  }
}

TEST(Terminal, ShortensByColumnsAndHidesControlCharacters) {
  EXPECT_EQ(terminal::shorten("東京タワー", 10), "東京タワー");
  EXPECT_EQ(terminal::shorten("東京タワー", 8), "東京...");
  EXPECT_EQ(terminal::shorten("abcdef", 2), "..");
  EXPECT_EQ(terminal::shorten("a\nb\033[2J\xff\xe6", 20), "a?b?[2J??");
}

}  // namespace
}  // namespace oasis
