#include "core/files/json_file.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <string>

#include "core/files/path_list.h"
#include "core/files/read_file.h"
#include "support/folder_test.h"
#include "support/resource_cap.h"

namespace oasis {
namespace {

using ::testing::HasSubstr;
using BoundedFiles = test::FolderTest;

std::string json_refusal(const std::string& text, const JsonLimits& most = {}) {
  return test::capped_refusal([&] { parse_json(text, "x.json", most); });
}

TEST(JsonReader, AgreesWithTheLibrary) {
  for (const char* text :
       {R"({"z": [1, -2, 2.5e3, true, null, [], {}], "a": {"y": "\"[\\", "b": [["k", 1]]}})",
        "18446744073709551615", "\xef\xbb\xbf[\"\\u00e9\"]\r\n"}) {
    EXPECT_EQ(parse_json(text, "x").dump(), nlohmann::json::parse(text).dump());
    EXPECT_EQ(parse_json<nlohmann::ordered_json>(text, "x").dump(),
              nlohmann::ordered_json::parse(text).dump());
  }
}

TEST(JsonReader, NamesWhatIsMalformed) {
  EXPECT_EQ(json_refusal(R"({"a": 1, "b": 2, "a": 3})"), "x.json: the name \"a\" occurs twice");
  EXPECT_EQ(json_refusal("[1e999]"), "x.json: holds a number that is out of range");
  EXPECT_EQ(json_refusal(std::string("{}\0{}", 5)), "x.json: is not valid JSON at byte 3");
  for (const char* text : {"", "{", "]", "{} {}", "\"\\"}) {
    EXPECT_THROW(parse_json(text, "x"), InvalidJson) << text;
  }
}

TEST(JsonReader, NamesEachLimit) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_EQ(json_refusal(nested(32)), "");
  EXPECT_EQ(json_refusal("\"\\\"" + nested(40) + "\""), "");
  for (const std::string& text :
       {nested(33), nested(500'000), test::repeated("{\"a\":", 500'000)}) {
    EXPECT_THAT(json_refusal(text), HasSubstr("limit of 32 levels"));
  }
  EXPECT_EQ(json_refusal("[1,2,3]", {7, 4}), "");
  EXPECT_THAT(json_refusal("[1,2,3]", {7, 3}), HasSubstr("limit of 3 values"));
  EXPECT_THAT(json_refusal("[1,2,3]", {6, 4}), HasSubstr("limit of 6 bytes"));
}

TEST(JsonReader, TakesLinearTime) {
  const auto object = [](std::size_t count) {
    std::string text = "{";
    for (std::size_t i = 0; i < count; ++i) text += fmt::format("\"key{}\": {{}},", i);
    text.back() = '}';
    return text;
  };
  test::expect_linear_time(4000, object, [](const std::string& text) { parse_json(text, "x"); });
  test::expect_linear_time(
      4000, object, [](const std::string& text) { parse_json<nlohmann::ordered_json>(text, "x"); });
}

TEST_F(BoundedFiles, AnOversizedFileIsRefusedUnread) {
  const auto file = write_file("large.txt", "");
  std::filesystem::resize_file(file, limits::kJsonBytes + 1);  // sparse
  EXPECT_THAT(test::capped_refusal([&] { read_json(file); }),
              HasSubstr("large.txt: larger than the limit of 1024 MiB for JSON files"));
  EXPECT_THAT(test::capped_refusal([&] { read_path_list(file); }), HasSubstr("limit of 1024 MiB"));
}

TEST_F(BoundedFiles, AnEndlessStreamIsRefused) {
  EXPECT_THAT(test::capped_refusal([] { read_bounded_file("/dev/zero", limits::kMiB, "YAML"); }),
              HasSubstr("limit of 1 MiB"));
  EXPECT_THAT(test::capped_refusal([&] { read_json(folder_); }), HasSubstr("Is a directory"));
}

TEST_F(BoundedFiles, ListsMustBeUtf8WithoutEndlessLines) {
  const auto utf16 = write_file("wide.txt", std::string("\xff\xfex\0", 4));
  EXPECT_THAT(test::capped_refusal([&] { read_path_list(utf16); }),
              HasSubstr("wide.txt: this is not UTF-8 text"));
  const auto file = write_file("line.txt", std::string(1'000'000, '#'));
  EXPECT_THAT(test::capped_refusal([&] { read_path_list(file); }),
              HasSubstr("limit of 8192 bytes"));
}

}  // namespace
}  // namespace oasis
