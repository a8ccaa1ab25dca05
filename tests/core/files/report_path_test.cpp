#include "core/files/report_path.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <string>

#include "core/files/write_file.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis {
namespace {

class ReportPath : public test::FolderTest {
 protected:
  /// The refusal of a report for a command that reads "in.json" and writes the folder "out".
  std::string refusal(const std::string& report) const {
    return test::error_of(ExitCode::usage, [&] {
      check_report_path("--json", folder_ / report, {folder_ / "in.json", "", folder_ / "out/"});
    });
  }
};

TEST_F(ReportPath, IsNoInputOrOutputByAnyName) {
  std::filesystem::create_hard_link(write_file("in.json", "{}"), folder_ / "hard");
  std::filesystem::create_symlink("in.json", folder_ / "soft");
  std::filesystem::create_symlink("out", folder_ / "broken");
  std::filesystem::create_directory_symlink(".", folder_ / "here");
  for (const char* name : {"in.json", "./in.json", "hard", "soft", "out", "here/out", "broken"}) {
    EXPECT_THAT(refusal(name), testing::HasSubstr("also an input or output")) << name;
  }
}

TEST_F(ReportPath, IsNoVideoImageWeightOrYamlFile) {
  for (const char* name : {"a.MP4", ".a.mkv", "a.png", "a.safetensors", "a.pth", "a.yml"}) {
    EXPECT_THAT(refusal(name), testing::HasSubstr("is named like")) << name;
  }
  std::filesystem::create_symlink(write_file("a.yaml"), folder_ / "link.json");
  EXPECT_THAT(refusal("link.json"), testing::HasSubstr("links to a YAML file"));
  write_file("MOV001.MOD", std::string("\0\0\1", 3));
  EXPECT_THAT(refusal("MOV001.MOD"), testing::HasSubstr("not a text file"));
}

TEST_F(ReportPath, MayBeNewOrAnEarlierReportOrADevice) {
  write_file("old.json", "{}");
  for (const char* name : {"new", "old.json", "out/r.json", "a.mp4.json", "/dev/null"}) {
    EXPECT_EQ(refusal(name), "") << name;
  }
}

TEST_F(ReportPath, ThatNamesADescriptorIsWrittenInPlace) {
  testing::internal::CaptureStdout();
  const std::string error = test::error_of([] { oasis::write_file("/dev/fd/1", "report"); });
  EXPECT_EQ(testing::internal::GetCapturedStdout(), "report") << error;
}

TEST_F(ReportPath, KeepsThePermissionsOfTheEarlierReport) {
  constexpr auto kPrivate = std::filesystem::perms::owner_read;
  const auto report = write_file("old.json");
  permissions(report, kPrivate);
  oasis::write_file(report, "{}");
  EXPECT_EQ(status(report).permissions(), kPrivate);
}

}  // namespace
}  // namespace oasis
