#include <fmt/format.h>
#include <gmock/gmock.h>
#include <yaml-cpp/yaml.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "config/description.h"
#include "config/yaml_tree.h"
#include "support/folder_test.h"
#include "support/paths.h"
#include "support/programs.h"
#include "support/resource_cap.h"

namespace oasis::config {
namespace {

using test::capped_refusal;
using ::testing::EndsWith;
using ::testing::HasSubstr;

class YamlFiles : public test::FolderTest {
 protected:
  /// Returns the error from loading `text` as the `base:` of another file. Loading `text` directly
  /// must give the same error.
  std::string refusal(const std::string& text) const {
    const auto base = write_file("x.yaml", text);
    const auto own = write_file("own.yaml", "base: x.yaml\na: {}\n");
    std::string message = capped_refusal([&] { ConfigNode::load(own); });
    EXPECT_EQ(capped_refusal([&] { ConfigNode::load(base); }), message);
    return message;
  }
};

TEST_F(YamlFiles, ACyclicAliasIsRefused) {
  for (const char* text : {"a: &a [*a]\n", "a: &a {a: *a}\n", "&a {*a : 1}\n"}) {
    EXPECT_THAT(refusal(text), HasSubstr("x.yaml:1: an alias refers to a value that contains it"));
  }
}

TEST_F(YamlFiles, AliasesCountAsCopies) {
  std::string wide = "a0: &a0 [x]\n", deep = wide;
  for (int i = 1; i <= 70; ++i) {
    const std::string alias = fmt::format("*a{},", i - 1);
    wide += fmt::format("a{0}: &a{0} [{1}]\n", i, test::repeated(alias, 9));
    deep += fmt::format("a{0}: &a{0} [{1}]\n", i, alias);
  }
  EXPECT_THAT(refusal(wide), HasSubstr("limit of 200000 keys and values"));
  EXPECT_THAT(refusal(deep), HasSubstr("limit of 64 levels"));
  EXPECT_THAT(refusal(fmt::format("a: &a {}\nb: [{}]\n", std::string(20'000, 'x'),
                                  test::repeated("*a,", 100))),
              HasSubstr("limit of 1 MiB for YAML files, with aliases expanded"));
}

TEST_F(YamlFiles, SizeAndDepthAreBounded) {
  EXPECT_THAT(refusal("a: [" + test::repeated(test::repeated("1,", 1000), 10'000) + "]\n"),
              EndsWith("x.yaml: larger than the limit of 1 MiB for YAML files"));
  EXPECT_EQ(refusal("a: " + std::string(63, '[') + std::string(63, ']')), "");
  for (const std::size_t depth : {64U, 100'000U}) {
    EXPECT_THAT(refusal("a: " + std::string(depth, '[') + std::string(depth, ']')),
                HasSubstr("x.yaml:1: nested deeper than the limit of 64 levels"));
  }
  EXPECT_THAT(refusal("? " + std::string(9000, 'k') + "\n: 1\n"), HasSubstr("limit of 8192 bytes"));
  EXPECT_THAT(refusal("[a]: 1\n"), HasSubstr("a key should be text"));
  const auto file = write_file("plain.yaml", "b: 1\n");
  EXPECT_THAT(
      capped_refusal([&] { ConfigNode::load(file, {test::repeated("a.", 50'000) + "a=1"}); }),
      EndsWith("limit of 64 levels"));
}

TEST_F(YamlFiles, AliasesCannotFormACycleThroughABase) {
  write_file("base.yaml", "a: {k: &m {x: 1}}\nb: {k: {j: *m}}\n");
  const auto file = write_file("own.yaml", "base: base.yaml\na: &x {}\nb: *x\n");
  const test::ResourceCap cap;
  EXPECT_EQ(ConfigNode::load(file).child("a").child("k").keys(), std::vector<std::string>{"x"});
}

TEST_F(YamlFiles, ReadingTakesLinearTime) {
  const auto make = [&](std::size_t count) {
    std::string text;
    for (std::size_t i = 0; i < count; ++i) text += fmt::format("key{0}: {{v: [{0}]}}\n", i);
    write_file("base.yaml", text);
    return write_file("own.yaml", "base: base.yaml\n" + text);
  };
  test::expect_linear_time(500, make, [](const std::filesystem::path& file) {
    const ConfigNode root = ConfigNode::load(file);
    for (const std::string& key : root.keys()) root.child(key).integers("v");
    root.reject_unknown();
    root.dump();
  });
}

TEST(YamlValues, AnEmptyValueIsNotText) {
  for (const std::string empty : {"", " ~", " null", " # none"}) {
    const auto node = ConfigNode::parse(fmt::format("a: 1\noutput:{}\n\nb: [x, ~]\n", empty), "x");
    EXPECT_THAT(capped_refusal([&] { node.text("output"); }),
                HasSubstr("x:2: 'output' should be text, but has no value (empty, ~ or null)"));
    EXPECT_EQ(node.text("output", "default"), "default");
    EXPECT_EQ(read_description(node, "output"), "");
    EXPECT_THAT(capped_refusal([&] { read_description(node, "author"); }), HasSubstr("is missing"));
    EXPECT_THAT(capped_refusal([&] { node.integer("output", 1); }), HasSubstr("has no value"));
    EXPECT_THAT(capped_refusal([&] { node.child("output"); }), HasSubstr("x:2: 'output' is empty"));
    EXPECT_EQ(capped_refusal([&] { node.texts("b"); }),
              "x:4: 'b' should be a list of strings (line 4 reads \"b: [x, ~]\")");
  }
  EXPECT_EQ(ConfigNode::parse("a: 'null'", "x").text("a"), "null");
  EXPECT_EQ(ConfigNode::parse("a: ''", "x").text("a", "default"), "");
}

TEST(YamlValues, WindowsLineEndsAndUtf16AreAccepted) {
  for (const char* end : {"\n", "\r\n"}) {
    const auto node = ConfigNode::parse(fmt::format("# c{0}a: 1{0}b:{0}  c: x{0}", end), "x");
    EXPECT_EQ(node.integer("a"), 1);
    EXPECT_EQ(capped_refusal([&] { node.child("b").integer("c"); }),
              "x:4: 'b.c' should be an integer (line 4 reads \"  c: x\")");
  }
  const std::string utf16(
      "\xff\xfe"
      "a\0:\0 \0"
      "1\0\r\0\n\0",
      14);
  EXPECT_EQ(ConfigNode::parse(utf16, "x").integer("a"), 1);
}

TEST_F(YamlFiles, AnEmptyFileIsRefused) {
  EXPECT_THAT(refusal("# nothing\n"), HasSubstr("x.yaml:1: the file is empty"));
}

TEST_F(YamlFiles, ABaseMayBeABundledFile) {
  const auto stage_of = [&](const std::string& name, const std::string& base) {
    return ConfigNode::load(write_file(name, "base: " + base)).integer("stage");
  };
  EXPECT_EQ(stage_of("mine.yaml", "stage2"), 2);
  EXPECT_EQ(stage_of("mine.yaml", "stage2.yaml"), 2);
  EXPECT_EQ(stage_of("stage2.yaml", "stage2.yaml"), 2);
  write_file("stage2.yaml", "stage: 7\n");
  EXPECT_EQ(stage_of("mine.yaml", "stage2.yaml"), 7);
  EXPECT_THAT(capped_refusal([&] { stage_of("mine.yaml", "stage9.yaml"); }),
              HasSubstr("mine.yaml:1: the base "));
}

// /dev/null stands in for /dev/stdin, which would block the test if it were read.
TEST_F(YamlFiles, ABaseMustBeARegularFile) {
  const auto file = write_file("mine.yaml", "base: /dev/null\n");
  EXPECT_THAT(capped_refusal([&] { ConfigNode::load(file); }),
              HasSubstr("mine.yaml:1: the base /dev/null is not a regular file"));
}

TEST_F(YamlFiles, AnOverrideIsBlamedForItsMistakes) {
  const auto file = write_file("x.yaml", "data: {width: 64, height: x}\n");
  const auto data = [&](const char* setting) {
    return ConfigNode::load(file, {setting}).child("data");
  };
  EXPECT_EQ(capped_refusal([&] { data("data.width=32").fail("width", "too small"); }),
            "--set data.width=32: too small");
  EXPECT_EQ(capped_refusal([&] { data("data={width: x}").integer("width"); }),
            "--set data={width: x}: 'data.width' should be an integer");
  EXPECT_THAT(capped_refusal([&] { data("data.width=[1"); }), HasSubstr("--set data.width=[1: "));
  EXPECT_THAT(capped_refusal([&] { data("data.width.a=1"); }), HasSubstr("is not a mapping"));
  EXPECT_THAT(capped_refusal([&] { data("data.width=32").integer("height"); }),
              HasSubstr("x.yaml:1: "));
  const ConfigNode misspelt = data("data.widht=1");
  misspelt.has("width");
  misspelt.has("height");
  EXPECT_THAT(capped_refusal([&] { misspelt.reject_unknown(); }),
              HasSubstr("--set data.widht=1: unknown key 'data.widht'"));
}

TEST_F(YamlFiles, AnOverrideCreatesItsParents) {
  for (const char* text : {"a: 1\n", "lora:\n", "lora: {alpha: 1}\n"}) {
    const auto node = ConfigNode::load(write_file("x.yaml", text), {"lora.rank=32", "b.c.d=1"});
    EXPECT_EQ(node.child("lora").integer("rank"), 32);
    EXPECT_EQ(node.child("b").child("c").integer("d"), 1);
  }
}

// Earlier releases stored the YAML library's dump with packed samples, and the stored text is
// compared when samples are added.
TEST(YamlValues, DumpsWhatTheLibraryDumps) {
  std::vector<std::string> texts = {
      "a: &x {b: [1, '2', \"x: y\"], c: }\nd: *x\n'e f': &y 1\ng:\n- *y\n- - h\n- {}\n"
      "- k: !!str 1\n  l: [m: 1]\ni: |\n  two\n  lines\nj: ''\nn: &z\n  - 'null'\no: *z\n"};
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(test::source_dir() + "/configs")) {
    if (file.path().extension() != ".yaml" || test::is_untracked(file.path())) continue;
    texts.push_back(test::read_file(file.path()));
  }
  for (const std::string& text : texts) {
    const YamlPointer tree = parse_yaml(text, {std::make_shared<const std::string>("x"), 1});
    EXPECT_EQ(dump_yaml(*tree), YAML::Dump(YAML::Load(text)) + "\n");
  }
}

}  // namespace
}  // namespace oasis::config
