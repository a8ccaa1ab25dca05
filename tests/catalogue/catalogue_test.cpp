#include "catalogue/catalogue.h"

#include <gmock/gmock.h>

#include "catalogue_fixture.h"
#include "support/paths.h"

namespace oasis::catalogue {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

using NamesTest = CatalogueTest;

TEST_F(NamesTest, EveryEntryIsInTheListOfLicences) {
  const std::string table = read_file(test::source_dir() + "/third_party/README.md");
  const auto all = Catalogue::load();
  for (const Entry& entry : all.entries()) {
    const auto begin = table.find("| `" + entry.name + "` |");
    ASSERT_NE(begin, std::string::npos) << entry.name;
    const std::string row = table.substr(begin, table.find('\n', begin) - begin);
    EXPECT_THAT(row, EndsWith("| " + entry.author + " | " + entry.licence + " |"));
    if (entry.sources.empty()) continue;
    for (const File& file : entry.sources.front()) EXPECT_THAT(row, HasSubstr(file.name));
  }
}

TEST_F(NamesTest, NoEntryNeedsPip) {
  const auto all = Catalogue::load();
  for (const Entry& entry : all.entries()) {
    bool has_plain_source = entry.sources.empty();
    for (const auto& files : entry.sources) {
      bool is_plain = true;
      for (const File& file : files) {
        is_plain = is_plain && (file.archive ? *file.archive : file).from.starts_with("https://");
      }
      has_plain_source = has_plain_source || is_plain;
    }
    EXPECT_TRUE(has_plain_source) << entry.name;
  }
}

TEST_F(NamesTest, TheDefaultIsListedFirstAndTheOlderModelsLast) {
  const auto all = Catalogue::load();
  std::vector<std::string> names;
  for (const Entry& entry : all.entries()) {
    if (entry.upscales) names.push_back(entry.name);
  }
  ASSERT_GE(names.size(), 7U);
  EXPECT_EQ(std::vector(names.begin(), names.begin() + 3),
            (std::vector<std::string>{"oasis-small-v3", "oasis-mini", "wan-mini"}));
  for (auto name = names.end() - 4; name != names.end(); ++name) {
    EXPECT_THAT(*name, testing::StartsWith("oasis-"));
    EXPECT_THAT(all.at(*name).summary, testing::StartsWith("Older model."));
  }
}

TEST_F(NamesTest, TheUsersOwnEntriesComeFirst) {
  write_file("XDG_CONFIG_HOME/oasis/catalogue.yaml",
             "models:\n"
             "  oasis-tiny: {summary: mine, author: me, licence: none, folder: /my/model}\n");
  const auto catalogue = Catalogue::load();
  EXPECT_EQ(catalogue.at("oasis-tiny").folder, "/my/model");
  EXPECT_TRUE(catalogue.find("raft"));
  EXPECT_THAT(error_of([&] { catalogue.at("oasis-tinny"); }), HasSubstr("'oasis-tiny'"));
}

TEST_F(NamesTest, MistakesAreToldWithTheirLine) {
  const std::string head = "models:\n  m:\n    summary: s\n    author: a\n    licence: l\n";
  for (const auto& [text, complaint] :
       {std::pair{"    files: [{name: ../../.bashrc, from: 'https://x'}]\n", ":6: '../../.bashrc'"},
        {"    files: [{name: a, from: 'file:///etc/passwd'}]\n", ":6: from should be a URL"},
        {"    files: [{name: a, from: 'https://x', sha256: 12}]\n", ":6: sha256 should be 64"},
        {"    files: [{name: a, from: 'https://huggingface.co/o/n/resolve/main/a'}]\n",
         "pinned to a commit"},
        {"    sumary: s\n", "did you mean 'summary'"}}) {
    const auto file = write_file("own.yaml", head + text);
    EXPECT_THAT(error_of([&] { Catalogue::read(file); }), HasSubstr(complaint));
  }
}

TEST_F(NamesTest, KeepsTheUsersChoice) {
  EXPECT_EQ(default_model(), "");
  set_default_model("oasis-tiny");
  EXPECT_EQ(default_model(), "oasis-tiny");
  set_default_model("");
  EXPECT_EQ(default_model(), "");
}

TEST_F(NamesTest, AModelIsAFolderOrAName) {
  EXPECT_THAT(model_folder("oasis-tiny").string(), HasSubstr("models/oasis-tiny"));
  EXPECT_EQ(model_folder(test::source_dir() + "/models/oasis-tiny"),
            test::source_dir() + "/models/oasis-tiny");
  EXPECT_THAT(error_of([] { model_folder("raft"); }), HasSubstr("not an upscaling model"));
  EXPECT_THAT(error_of([] { model_folder("some/folder"); }), HasSubstr("no model.yaml"));
}

}  // namespace
}  // namespace oasis::catalogue
