#include "config/config_node.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::config {
namespace {

/// The error of `action` without its quoted line, which yaml_error_test.cpp checks.
template <typename Action>
std::string message_of(Action action) {
  const std::string message = test::error_of(ExitCode::usage, action);
  return message.substr(0, message.rfind(" (line "));
}

TEST(ConfigNode, ReadsTypedValues) {
  const auto node = ConfigNode::parse("a: 3\nb: {c: [1, 2.5], d: yes}\ne: words\n", "x.yaml");
  EXPECT_EQ(node.integer("a"), 3);
  EXPECT_EQ(node.child("b").numbers("c"), (std::vector<double>{1, 2.5}));
  EXPECT_TRUE(node.child("b").boolean("d"));
  EXPECT_EQ(node.text("e"), "words");
  EXPECT_EQ(node.integer("absent", 7), 7);
  EXPECT_NO_THROW(node.reject_unknown());
}

TEST(ConfigNode, AnIntegerMayHaveAnExponent) {
  EXPECT_EQ(ConfigNode::parse("a: [3e5, !!float 5e3, 1.1E+3, -2e0, 0x1e]", "x.yaml").integers("a"),
            (std::vector<std::int64_t>{300'000, 5000, 1100, -2, 30}));
  for (const std::string text : {"15e-1", "1e19", "1e99999", "1e", ".inf", "true"}) {
    EXPECT_EQ(message_of([&] { ConfigNode::parse("a: " + text, "x.yaml").integer("a"); }),
              "x.yaml:1: 'a' should be an integer");
  }
}

TEST(ConfigNode, AThousandsSeparatorInAListIsRefused) {
  const auto node = ConfigNode::parse("a: [50,000]\nb: [1,050.5]\nc: [0,100,0.5,0]\n", "x.yaml");
  EXPECT_NE(message_of([&] { node.integers("a"); }).find("thousands separator"), std::string::npos);
  EXPECT_NE(message_of([&] { node.numbers("b"); }).find("x.yaml:2"), std::string::npos);
  EXPECT_EQ(node.numbers("c"), (std::vector<double>{0, 100, 0.5, 0}));
  EXPECT_EQ(node.texts("a").back(), "000");
}

TEST(ConfigNode, UnderscoresMayGroupThreeDigits) {
  const auto node = ConfigNode::parse("a: [50_000, -1_234_567, 1_000e1]\nb: 1_000.5\n", "x.yaml");
  EXPECT_EQ(node.integers("a"), (std::vector<std::int64_t>{50'000, -1'234'567, 10'000}));
  EXPECT_EQ(node.number("b"), 1000.5);
  EXPECT_EQ(node.texts("a").front(), "50_000");
  for (const std::string text : {"5_0", "2024_001", "001_002", "_500", "500_", "1_0000"}) {
    EXPECT_EQ(message_of([&] { ConfigNode::parse("a: " + text, "x.yaml").number("a"); }),
              "x.yaml:1: 'a' should be a number");
  }
}

TEST(ConfigNode, JsonTellsNumbersFromNames) {
  const auto json = [](const std::string& text) {
    return ConfigNode::parse(text, "x.yaml").json();
  };
  EXPECT_EQ(json("{0: 50_000, -2: '50_000', 1_000: 2024_01, '3': [5, '000'], 011: [5, 001_a]}"),
            R"({"0":50000,"-2":"50_000","1000":"2024_01","\"3\"":[5,"000"],)"
            R"("\"011\"":[5,"001_a"]})");
  EXPECT_NE(message_of([&] { json("a: {b: [[50,000]]}"); }).find("thousands separator"),
            std::string::npos);
}

TEST(ConfigNode, NamesFileLineAndNearestKey) {
  const auto node = ConfigNode::parse("steps: 1\nsave_evry: 2\n", "train.yaml");
  node.integer("steps");
  node.integer("save_every", 0);
  EXPECT_EQ(message_of([&] { node.reject_unknown(); }),
            "train.yaml:2: unknown key 'save_evry'; did you mean 'save_every'?");
}

TEST(ConfigNode, TakesAWordOutOfAList) {
  const Words<int> words = {{"off", 0}, {"raft", 1}, {"dis", 2}};
  const auto node = ConfigNode::parse("a: RAFT\nb: rafts\nc: x\n", "x.yaml");
  EXPECT_EQ(node.choice("a", words), 1);
  EXPECT_EQ(node.choice("absent", words, 7), 7);
  EXPECT_EQ(message_of([&] { node.choice("b", words, 7); }),
            "x.yaml:2: b: 'rafts' is not one of off, raft, dis; did you mean 'raft'?");
  EXPECT_EQ(message_of([&] { node.choice("c", words); }),
            "x.yaml:3: c: 'x' is not one of off, raft, dis");
}

TEST(ConfigNode, AMissingKeyIsFoundUnderItsMisspeltName) {
  const auto node = ConfigNode::parse("steps: 1\noutptu: x\n", "train.yaml");
  EXPECT_EQ(message_of([&] { node.text("output"); }),
            "train.yaml:2: 'output' is missing; is 'outptu' a misspelling of it?");
}

TEST(ConfigNode, AKeyThatStandsTwiceIsNamedWithBothLines) {
  const auto message = [](const std::string& text) {
    return message_of([&] { ConfigNode::parse(text, "x.yaml"); });
  };
  EXPECT_EQ(message("a: 1\nb: 2\na: 3\n"),
            "x.yaml:3: 'a' is already set on line 1; keep one of them");
  EXPECT_EQ(message("d:\n  a: {e: 1}\n  b: [{a: 1}, {a: 1}]\n  \"a\": 3\n"),
            "x.yaml:4: 'd.a' is already set on line 2; keep one of them");
  EXPECT_EQ(message("a: {b: a}\nb: {a: [a, a], c: }\n"), "");
}

TEST(ConfigNode, ATabMaySeparateButNotIndent) {
  EXPECT_TRUE(message_of([] {
                ConfigNode::parse("a: 1\nb:\n\tc: 1\n", "x.yaml");
              }).starts_with("x.yaml:3: "));
  EXPECT_EQ(ConfigNode::parse("a:\t1\t# one\n", "x.yaml").integer("a"), 1);
}

TEST(ConfigNode, RefusesWrongTypesAndMissingKeys) {
  const auto node = ConfigNode::parse("a: 1.5\nb: {c: x}\n", "x.yaml");
  EXPECT_EQ(message_of([&] { node.integer("a"); }), "x.yaml:1: 'a' should be an integer");
  EXPECT_EQ(message_of([&] { node.child("b").integer("c"); }),
            "x.yaml:2: 'b.c' should be an integer");
  EXPECT_NE(message_of([&] { node.integer("z"); }).find("'z' is missing"), std::string::npos);
  EXPECT_NE(message_of([&] { node.child("a"); }).find("mapping"), std::string::npos);
  EXPECT_NE(message_of([] { ConfigNode::parse("a: [1", "x.yaml"); }).find("x.yaml:"),
            std::string::npos);
}

/// Files of a test, removed at the end.
class ConfigFiles : public ::testing::Test {
 protected:
  ~ConfigFiles() override { std::filesystem::remove_all(folder_); }
  std::filesystem::path write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(folder_);
    std::ofstream(folder_ / name) << text;
    return folder_ / name;
  }
  std::filesystem::path folder_ = std::filesystem::path(::testing::TempDir()) / "oasis-configs";
};

TEST_F(ConfigFiles, HoldWhatTheirBaseSaysAndTheyDoNot) {
  write("first.yaml", "a: 1\nb: {c: 2, d: {e: 3, f: 4}}\ng: [5, 6]\n");
  write("second.yaml", "base: first.yaml\nb: {d: {e: 30}}\ng: [7]\n");
  const auto node = ConfigNode::load(write("third.yaml", "base: second.yaml\na: 10\n"), {"b.c=20"});
  EXPECT_EQ(node.integer("a"), 10);
  EXPECT_EQ(node.child("b").integer("c"), 20);
  EXPECT_EQ(node.child("b").child("d").integer("e"), 30);
  EXPECT_EQ(node.child("b").child("d").integer("f"), 4);
  EXPECT_EQ(node.integers("g"), (std::vector<std::int64_t>{7}));
  EXPECT_NO_THROW(node.reject_unknown());
}

TEST_F(ConfigFiles, MistakesAreNamedWithTheFileTheyStandIn) {
  write("base.yaml", "a: 1\nb: {c: x, d: 1}\n");
  const auto node = ConfigNode::load(write("own.yaml", "base: base.yaml\nb: {d: y}\n"));
  EXPECT_NE(message_of([&] { node.child("b").integer("c"); }).find("base.yaml:2:"),
            std::string::npos);
  EXPECT_NE(message_of([&] { node.child("b").integer("d"); }).find("own.yaml:2:"),
            std::string::npos);
  EXPECT_NE(message_of([&] { node.reject_unknown(); }).find("base.yaml:1: unknown key 'a'"),
            std::string::npos);
  const auto circle = write("circle.yaml", "base: circle.yaml\n");
  EXPECT_NE(message_of([&] { ConfigNode::load(circle); }).find("form a cycle"), std::string::npos);
  const auto lost = write("lost.yaml", "base: nowhere.yaml\n");
  EXPECT_NE(message_of([&] { ConfigNode::load(lost); }).find("nowhere.yaml"), std::string::npos);
}

TEST(ConfigNode, ReadsRowsOfWordsWithTheirLines) {
  const auto node = ConfigNode::parse("rows:\n  - [a, b]\n  - - c\n    - d\n", "x.yaml");
  const auto rows = node.word_rows("rows");
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_EQ(rows[0].line, 2);
  EXPECT_EQ(rows[0].words[1].text, "b");
  EXPECT_EQ(rows[1].words[1].text, "d");
  EXPECT_EQ(rows[1].words[1].line, 4);
}

TEST(ConfigNode, RefusesRowsThatAreNotListsOfWords) {
  const auto refusal = [](const std::string& text) {
    const auto node = ConfigNode::parse(text, "x.yaml");
    return message_of([&] { node.word_rows("rows"); });
  };
  EXPECT_EQ(refusal("rows: 3\n"), "x.yaml:1: 'rows' should be a list of lists of strings");
  EXPECT_EQ(refusal("rows:\n  - [a]\n  - b\n"), "x.yaml:3: 'rows' should contain lists of strings");
  EXPECT_EQ(refusal("rows:\n  - [a, [b]]\n"), "x.yaml:2: 'rows' should contain lists of strings");
  EXPECT_NE(refusal("other: 1\n").find("'rows' is missing"), std::string::npos);
}

TEST(NearestName, OnlyNearOnes) {
  EXPECT_EQ(nearest_name("lerning_rate", {"learning_rate", "steps"}), "learning_rate");
  EXPECT_EQ(nearest_name("banana", {"learning_rate", "steps"}), "");
}

}  // namespace
}  // namespace oasis::config
