// How an error in YAML quotes its line.
#include <gmock/gmock.h>

#include <cstddef>
#include <string>
#include <utility>

#include "config/config_node.h"
#include "config/yaml_merge.h"
#include "config/yaml_tree.h"
#include "support/error_of.h"
#include "support/resource_cap.h"

namespace oasis::config {
namespace {

class YamlError : public testing::Test {
 protected:
  /// Returns the error from reading the key `a` of `text` as an integer.
  static std::string error(const std::string& text) {
    return test::error_of(ExitCode::usage, [&] { ConfigNode::parse(text, "x").integer("a"); });
  }

  /// Returns the text that this error quotes.
  static std::string quoted(const std::string& text) {
    const std::string message = error(text);
    const std::size_t start = message.find(" reads \"") + 8;
    return message.substr(start, message.size() - start - 2);
  }
};

TEST_F(YamlError, QuotesTheLineOfASyntaxErrorOrAValue) {
  EXPECT_THAT(error("a: 1\nb:\n\tc: 1\n"), testing::EndsWith(R"( (line 3 reads "\tc: 1"))"));
  EXPECT_EQ(error("b: 1\r\na: 10\u00a0\r\nc: 1\r\n"),
            R"(x:2: 'a' should be an integer (line 2 reads "a: 10\xa0"))");
  EXPECT_THAT(error("a: [1,\n"), testing::Not(testing::HasSubstr("reads")));  // at the file's end
}

TEST_F(YamlError, QuotesTheLineThatIsIndentedWithNoBreakSpaces) {
  EXPECT_EQ(error("a:\n\u00a0\u00a0b: 1\n"),
            R"(x:2: unknown key '\xa0\xa0b'; indent it with ASCII spaces )"
            R"((line 2 reads "\xa0\xa0b: 1"))");
  EXPECT_EQ(quoted("a:\n  b:\n  \u202f c: 1\n"), R"(  \u202f c: 1)");
  EXPECT_EQ(quoted("a:\n\u3000- b: 1\n"), R"(\u3000- b: 1)");
  EXPECT_EQ(quoted("a:\n\u00a0\u00a0- 1\n"), R"(\xa0\xa0- 1)");
  EXPECT_EQ(ConfigNode::parse("a\u00a0b: |\n  \u00a0c\n", "x").text("a\u00a0b"), "\u00a0c\n");
}

TEST_F(YamlError, EscapesOnlyWhatIsInvisible) {
  for (const auto& [stored, shown] : {std::pair{"\u200b", "\\u200b"},
                                      {"\ufeff", "\\ufeff"},
                                      {"\u202f", "\\u202f"},
                                      {"\x1b", "\\x1b"},
                                      {"\xe9", "\\xe9"},
                                      {"\xf0\x9f", "\\xf0\\x9f"},
                                      {"é 日本 C:\\temp \"x\"", "é 日本 C:\\temp \"x\""}}) {
    EXPECT_EQ(quoted(std::string("a: 1") + stored), std::string("a: 1") + shown);
  }
  EXPECT_EQ(quoted(std::string("a: x # \0!", 9)), "a: x # \\x00!");
}

TEST_F(YamlError, EscapesItsMessageAndAnOverride) {
  const auto node = ConfigNode::parse("a\u200b: 1", "x");
  EXPECT_THAT(test::error_of([&] { node.reject_unknown(); }),
              testing::StartsWith(R"(x:1: unknown key 'a\u200b')"));
  YamlValue root;
  apply_override(root, "a=1\u00a0");
  EXPECT_EQ(test::error_of([&] { root.mapping.find("a")->origin.fail("wrong"); }),
            R"(--set a=1\xa0: wrong)");
}

TEST_F(YamlError, QuotesFilesWithAByteOrderMarkAndUtf16) {
  EXPECT_EQ(quoted("\ufeffa: x"), "a: x");
  std::string little, big;
  for (const char latin1 : std::string("b: 1\r\na: \xe9\xa0\r\n")) {
    little += {latin1, '\0'};
    big += {'\0', latin1};
  }
  for (const std::string& text : {little, big, "\xff\xfe" + little, "\xfe\xff" + big}) {
    EXPECT_EQ(quoted(text), "a: é\\xa0");
  }
}

TEST_F(YamlError, CutsALongLineAroundTheError) {
  const std::string filler = test::repeated("日", 10'000);
  EXPECT_THAT(quoted("{b: " + filler + ", a: x, c: " + filler + "}"),
              testing::MatchesRegex(R"(\.\.\.(日){20,30}, a: x, c: (日){20,30}\.\.\.)"));
  EXPECT_THAT(quoted("a: " + filler), testing::MatchesRegex(R"(a: (日){50,55}\.\.\.)"));
}

TEST_F(YamlError, HidesThePasswordsAndQueriesOfUrls) {
  EXPECT_EQ(quoted("a: https://me:secret\u00a0secret@host/a?token=secret\u200bsecret"),
            "a: https://me:PASSWORD@host/a?QUERY");
  // Cutting first would separate these from the start or the end of their URL.
  const std::string secret = test::repeated("secret", 100);
  EXPECT_EQ(quoted("a: https://me:" + secret + "@host"), "a: https://me:PASSWORD@host");
  EXPECT_EQ(quoted("{b: 'https://host/?" + secret + "', a: x}"),
            "{b: 'https://host/?QUERY', a: x}");
}

TEST_F(YamlError, DoesNotQuoteAUrlWithEscapesOrALineAboutAnotherKey) {
  for (const char* text : {R"(a: "https:\/\/me:secret@host")", R"(a: "http://h/?b\u0026secret")",
                           "a: \"https://host/?\\\n  token=secret\" x", "b: 1"}) {
    EXPECT_EQ(error(text).find("reads"), std::string::npos) << error(text);
  }
}

}  // namespace
}  // namespace oasis::config
