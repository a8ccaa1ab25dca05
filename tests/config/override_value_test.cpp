// How the value of a `--set` is read.
#include <gmock/gmock.h>

#include <string>

#include "config/config_node.h"
#include "config/yaml_merge.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::config {
namespace {

class OverrideValue : public test::FolderTest {
 protected:
  ConfigNode with(const std::string& value) const {
    return ConfigNode::load(file_, {"a=" + value});
  }

 private:
  std::filesystem::path file_ = write_file("config.yaml", "a: 1\n");
};

TEST_F(OverrideValue, TextThatYamlWouldShortenIsLiteral) {
  for (const char* text : {"clips #2", "#2", "clips\t#2", "null #2", "&co clips", "&co",
                           "!new clips", "!new", "! clips", "!!new clips", "--- old", "%done",
                           "a\n---\nb", "R&D #2", "!\xC3\xA9t\xC3\xA9 2019"}) {
    EXPECT_EQ(with(text).text("a"), text);
  }
}

// yaml-cpp 0.9 rejects these, and earlier versions shorten them.
TEST_F(OverrideValue, MalformedYamlIsLiteralOrRefusedWithAdvice) {
  for (const char* text : {"'90s' clips", "\"best\" of", ", more"}) {
    const std::string error = test::error_of([&] { EXPECT_EQ(with(text).text("a"), text); });
    EXPECT_TRUE(error.empty() || error.find("for text, write") != std::string::npos) << error;
  }
}

TEST_F(OverrideValue, CompleteYamlKeepsItsMeaning) {
  for (const char* text : {"a#2", "R&D", "wow!", "100%", "a*b", "a, b", "a=b", "---x", "~/x"}) {
    EXPECT_EQ(with(text).text("a"), text);
  }
  EXPECT_EQ(with("'clips #2'").text("a"), "clips #2");
  EXPECT_EQ(with(R"("a\tb")").text("a"), "a\tb");
  EXPECT_EQ(with("!!str 5").text("a"), "5");
  EXPECT_EQ(with(" 5 ").integer("a"), 5);
  for (const char* nothing : {"", "~", "null", "!!null"})
    EXPECT_EQ(with(nothing).text("a", "none"), "none");
  EXPECT_THAT(with("[x, 'y #2', R&D]").texts("a"), ::testing::ElementsAre("x", "y #2", "R&D"));
  EXPECT_EQ(with("{b: &n 3, c: *n}").child("a").integer("c"), 3);
  EXPECT_EQ(with("b: 3").child("a").integer("b"), 3);
}

TEST_F(OverrideValue, ARefusalShowsTheQuoting) {
  for (const std::string text : {"[2019] clips", "[2019]", "{old} clips", "part 1: intro", "*best",
                                 "@home", "[open", "- x", "null"}) {
    EXPECT_THAT(test::error_of([&] { with(text).text("a"); }),
                ::testing::EndsWith("write --set 'a=\"" + text + "\"'"));
  }
  for (const char* list : {"[x] #2", "[x], [y]", "[x, &co y]", "[!new x]"}) {
    EXPECT_THAT(test::error_of([&] { with(list); }), ::testing::HasSubstr("YAML drops a part"));
  }
}

TEST_F(OverrideValue, QuotedTextIsReadBackAndStoredUnchanged) {
  for (const char* text : {"try #2", "[a]", "null", " a ", "'a'", R"("a" \n)", "a\nb\t", "x: &y *z",
                           "\xC3\xA9t\xC3\xA9\xC2\xA0"}) {
    const ConfigNode root = with(quoted_yaml(text));
    EXPECT_EQ(root.text("a"), text);
    EXPECT_EQ(ConfigNode::parse(root.dump(), "stored").text("a"), text);
  }
  EXPECT_EQ(with(quoted_yaml("\xE9t\xE9")).text("a"), "\xE9t\xE9") << "Latin-1";
}

}  // namespace
}  // namespace oasis::config
