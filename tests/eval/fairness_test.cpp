// oasis-eval says when a comparison is unfair, and changes no score unasked.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "eval/alignment.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::eval {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class Fairness : public test::FolderTest {
 protected:
  /// Writes two frames of a real clip through `filters`.
  std::filesystem::path filtered(const std::string& name, const std::string& filters) const {
    make_clip(name, fmt::format(
                        "-i '{}/samples/test/hq/dogs.mp4' -frames:v 2 -c:v ffv1 -vf format=gbrp,{}",
                        test::source_dir(), filters));
    return folder_ / name;
  }
  std::filesystem::path shifted_lq(const std::string& name, int pixels) const {
    return filtered(name, fmt::format("crop=192:160:{}:100,scale=48:40", 100 - pixels));
  }
  nlohmann::json scored(const std::string& arguments, int status = 0) const {
    EXPECT_EQ(shell(test::forked(
                        "oasis-eval --metrics psnr --protocol dove --json r.json --html r.html ") +
                    arguments),
              status)
        << said();
    return nlohmann::json::parse(read_file("r.json"));
  }

  const std::filesystem::path truth_ = filtered("UDM10/hq/a.mkv", "crop=192:160:100:100");
};

TEST_F(Fairness, ACentreCropIsNoticedAndAlignedOnRequest) {
  filtered("centre.mkv", "crop=192:149:100:105");
  const auto refused = scored("centre.mkv UDM10/hq/a.mkv", /*status=*/3);
  EXPECT_THAT(refused["clips"][0]["error"].dump(), HasSubstr("pass --align centre"));
  const auto unaligned = scored("centre.mkv UDM10/hq/a.mkv --align crop");
  EXPECT_LT(unaligned["means"]["psnr_rgb"], 30);
  for (const std::string& text : {said(), unaligned["warnings"].dump(), read_file("r.html")}) {
    EXPECT_THAT(text, HasSubstr("pass --align centre"));
  }
  const auto aligned = scored("centre.mkv UDM10/hq/a.mkv --align centre");
  EXPECT_EQ(aligned["means"]["psnr_rgb"], 80);
  EXPECT_TRUE(aligned["warnings"].empty());
  filtered("corner.mkv", "crop=192:149:100:100");
  EXPECT_TRUE(scored("corner.mkv UDM10/hq/a.mkv")["warnings"].empty());
  EXPECT_THAT(scored("corner.mkv UDM10/hq/a.mkv --align centre")["warnings"].dump(),
              HasSubstr("fits the top left clearly better: pass --align crop"));
}

TEST_F(Fairness, AShiftOfOnePixelOrMoreIsNoticed) {
  const auto warning = [&](int pixels) {
    return describe_shift(
        {{"a", {}, truth_, shifted_lq(fmt::format("by{}.mkv", pixels), pixels), ""}});
  };
  EXPECT_EQ(warning(0), "");
  EXPECT_THAT(warning(1), HasSubstr("(+1.0, "));
  EXPECT_THAT(warning(-8), HasSubstr("(-8.0, "));
}

TEST_F(Fairness, PublishedRowsAreComparableOnlyInDovesLayoutAndWithAllClips) {
  shifted_lq("UDM10/lq/a.mkv", 2);
  const std::string arguments = "--model bicubic --dataset UDM10 --output out";
  const std::string warnings = scored(arguments)["sets"][0]["warnings"].dump();
  for (const std::string& text : {said(), warnings, read_file("r.html")}) {
    EXPECT_THAT(text,
                ::testing::AllOf(HasSubstr("not comparable: they were"), HasSubstr("shifted")));
  }
  ASSERT_EQ(shell("cd UDM10 && mv hq GT && mv lq LQ"), 0);
  for (const std::string& one_clip :
       {arguments, std::string("out/UDM10 UDM10/GT --published udm10")}) {
    const std::string json = scored(one_clip + " --csv r.csv").dump();
    for (const std::string& text : {said(), json, read_file("r.html")}) {
      EXPECT_THAT(text, HasSubstr("not comparable: UDM10 has 10 clips, but these means cover 1"));
    }
  }
  EXPECT_THAT(read_file("out/summary.csv"), HasSubstr("another number of clips: not comparable"));
  ASSERT_EQ(shell("for n in $(seq 9); do for d in UDM10/*; do cp $d/a.mkv $d/$n.mkv; done; done"),
            0);
  scored(arguments);
  EXPECT_THAT(said(), Not(HasSubstr("not comparable")));
}

}  // namespace
}  // namespace oasis::eval
