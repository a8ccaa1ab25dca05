// oasis-eval notices mistakes that would spoil a score, and its remedies work.
#include <algorithm>
#include <fstream>
#include <vector>

#include "core/files/file_hash.h"
#include "eval/interlaced_reference.h"
#include "eval_shell.h"
#include "media/stored_bytes.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::eval {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class PairWarnings : public EvalShell {
 protected:
  /// Scores a pair, and returns its warnings as lines.
  std::string warnings(const std::string& arguments) const {
    EXPECT_EQ(run("--metrics psnr " + arguments), 0) << said();
    const nlohmann::json result = results();
    std::string lines;
    for (const auto& warning : result["warnings"]) lines += warning.get<std::string>() + "\n";
    return lines;
  }

  /// Returns the error of a pair that must not be scored.
  std::string refusal(const std::string& arguments) const {
    EXPECT_EQ(run("--metrics psnr " + arguments), 3) << said();
    return results()["clips"][0].value("error", "");
  }
};

TEST_F(PairWarnings, AReferenceWithAWronglyGuessedMatrixFailsWithARemedy) {
  for (const auto& [size, matrix] : {std::pair("1280x64", "smpte170m"), {"96x64", "bt709"}}) {
    pattern("untagged.mp4", size, 1);
    pattern("stated.mp4", size, 1, fmt::format("setparams=colorspace={}", matrix));
    make_clip("rgb.mkv", "-i stated.mp4 -c:v ffv1 -pix_fmt bgr0");
    const std::string named = "untagged.mp4 states no colour matrix";
    EXPECT_THAT(refusal("rgb.mkv untagged.mp4"), HasSubstr(named));
    EXPECT_THAT(warnings("stated.mp4 untagged.mp4 --protocol plain"), HasSubstr(named));
    EXPECT_LT(results()["means"]["psnr_rgb"].get<double>(), 35);
    EXPECT_THAT(refusal("stated.mp4 untagged.mp4"), HasSubstr(named)) << "with a cached score";
    ASSERT_EQ(shell("mv untagged.mp4 '$HOME.mp4'"), 0);
    const std::string error = refusal("stated.mp4 '$HOME.mp4'");
    ASSERT_EQ(shell(error.substr(error.find("ffmpeg"))), 0) << said();
    EXPECT_EQ(warnings("stated.mp4 tagged.mkv"), "");
    EXPECT_EQ(results()["means"]["psnr_rgb"], "inf");
    ASSERT_EQ(shell("rm *.mp4 *.mkv"), 0);
  }
}

TEST_F(PairWarnings, AnUntaggedOutputGetsTheMatrixThatFitsExceptUnderDove) {
  pattern("untagged.mp4", "96x64", 1);
  pattern("stated.mp4", "96x64", 1, "setparams=colorspace=bt709");
  for (const std::string cache : {"none", "current"}) {
    EXPECT_EQ(warnings("untagged.mp4 stated.mp4"), "");
    EXPECT_EQ(said().find("already done") != std::string::npos, cache == "current");
    EXPECT_EQ(results()["means"]["psnr_rgb"], "inf") << cache;
    EXPECT_THAT(results()["clips"][0]["notes"].dump(), HasSubstr("was decoded as BT.709"));
  }
  EXPECT_THAT(warnings("untagged.mp4 stated.mp4 --protocol dove"), HasSubstr("decoded as BT.601"));
  EXPECT_LT(results()["means"]["psnr_rgb"].get<double>(), 35);
}

TEST_F(PairWarnings, AChangeOfSaturationIsNotTakenForAMatrix) {
  const std::string muted = "hue=s=0.5,", rgb = " -c:v ffv1 -pix_fmt bgr0";
  pattern("untagged.mp4", "96x64", 1, muted + "null");
  make_clip("rgb.mkv", "-i untagged.mp4" + rgb);
  for (const std::string saturation : {"0", "0.8", "1.2"}) {
    SCOPED_TRACE(saturation);
    const std::string drift = fmt::format("{}hue=s={}", muted, saturation);
    pattern("drift.mp4", "96x64", 1, drift);
    make_clip("drift.mkv", "-i drift.mp4" + rgb);
    EXPECT_EQ(warnings("drift.mp4 rgb.mkv"), "");
    EXPECT_EQ(results()["clips"][0]["notes"].dump(), "[]");
    EXPECT_EQ(warnings("drift.mkv untagged.mp4"), "");
    // The drift does not hide a wrong matrix either.
    pattern("stated.mp4", "96x64", 1, drift + ",setparams=colorspace=bt709");
    if (saturation != "0") {
      EXPECT_THAT(refusal("stated.mp4 untagged.mp4"), HasSubstr("clearly better as BT.709"));
    }
    ASSERT_EQ(shell("rm drift.* stated.mp4"), 0);
  }
}

TEST_F(PairWarnings, DoveIsAdvisedOnlyForAReferenceThatItDecodesCorrectly) {
  pattern("hd.mp4", "1280x64", 1);
  pattern("hd601.mp4", "1280x64", 1, "setparams=colorspace=smpte170m");
  EXPECT_THAT(refusal("hd601.mp4 hd.mp4"), HasSubstr("Pass --protocol dove"));
  EXPECT_EQ(warnings("hd601.mp4 hd.mp4 --protocol dove"), "");
  EXPECT_EQ(results()["means"]["psnr_rgb"], 80);
  pattern("sd.mp4", "96x64", 1);
  pattern("sd709.mp4", "96x64", 1, "setparams=colorspace=bt709");
  EXPECT_THAT(refusal("sd709.mp4 sd.mp4"), Not(HasSubstr("dove")));
}

TEST_F(PairWarnings, ASlightlyResizedClipIsToldToResizeAndACroppedOneToCentre) {
  const std::string photo = "-i " + test::shell_word(test::source_dir() + "/samples/train/cat.mp4");
  const auto write = [&](const std::string& name, const std::string& filters) {
    make_clip(name, photo + " -frames:v 1 -c:v ffv1 -vf format=bgr0,scale=214:120" + filters);
  };
  write("gt.mkv", "");
  write("resized.mkv", ",scale=210:120,gblur=2");
  write("cropped.mkv", ",crop=210:120,gblur=2");
  EXPECT_THAT(refusal("resized.mkv gt.mkv --protocol dove"), HasSubstr("pass --align resize"));
  EXPECT_THAT(refusal("cropped.mkv gt.mkv --protocol dove"), HasSubstr("pass --align centre"));
}

TEST_F(PairWarnings, AProtocolAloneLeavesOutAtMost16Frames) {
  for (const int frames : {3, 4, 20}) pattern(fmt::format("{}.mp4", frames), "32x32", frames);
  EXPECT_EQ(warnings("4.mp4 20.mp4 --protocol dove"), "");
  EXPECT_EQ(warnings("3.mp4 20.mp4 --protocol dove --frames 0:19"), "");
  EXPECT_THAT(refusal("20.mp4 3.mp4 --protocol dove"), HasSubstr("at most 16 frames"));
  EXPECT_EQ(warnings("3.mp4 20.mp4 --protocol dove --align crop"), "");
}

TEST_F(PairWarnings, ATiffWithSeveralPagesIsNotScoredByItsFirst) {
  make_clip("one.tif", "-f lavfi -i testsrc2=s=32x32 -frames:v 1 -pix_fmt rgb24");
  // The file ends with its directory, whose last four bytes locate the next page's directory.
  std::string bytes = read_file("one.tif");
  const std::string directory = bytes.substr(media::stored_number(bytes, 4, 4, true));
  const std::string end = media::big_endian(bytes.size(), 4);
  std::ranges::copy(end, bytes.rbegin());
  write_file("two.tif", bytes + directory);
  EXPECT_EQ(warnings("one.tif one.tif"), "");
  EXPECT_THAT(refusal("two.tif one.tif"), HasSubstr("two.tif has several pages"));
  EXPECT_THAT(refusal("one.tif two.tif"), HasSubstr("two.tif has several pages"));
}

TEST_F(PairWarnings, ATestSetIsJudgedByItsLqClips) {
  const std::string pan = "scroll=h=0.03,trim=start_frame={},setpts=PTS-STARTPTS,scale={}";
  pattern("set/GT/a.mp4", "96x64", 12, fmt::format(fmt::runtime(pan), 0, "96:64"));
  pattern("set/LQ/a.mp4", "96x64", 12, fmt::format(fmt::runtime(pan), 2, "24:16"));
  // The range shortens the output, but the set's own clips have equal lengths.
  const std::string set = "--metrics psnr --model bicubic --dataset set --output out --frames 0:8";
  EXPECT_EQ(run(set), 0) << said();
  std::filesystem::remove(folder_ / "set/LQ/a.mp4");
  pattern("set/LQ/a.mp4", "96x64", 10, fmt::format(fmt::runtime(pan), 2, "24:16"));
  EXPECT_EQ(run(set), 3);
  EXPECT_THAT(said(), HasSubstr("LQ/a.mp4 fits its reference clearly better at a frame offset"));
  EXPECT_EQ(run(set + " --align crop"), 0) << said();
}

TEST_F(PairWarnings, AnInterlacedReferenceIsNamedWithARemedy) {
  const std::string fields =
      "-f lavfi -i testsrc2=s=96x64:r=50 -vf scroll=h=0.04,interlace=lowpass=0 -flags +ildct+ilme "
      "-crf 4 ";
  make_clip("tape.mp4", fields + "-frames:v 8");
  make_clip("out.mkv", "-i tape.mp4 -vf bwdif -c:v ffv1");
  const auto cause = testing::AllOf(HasSubstr("tape.mp4 is interlaced"), Not(HasSubstr("--align")),
                                    Not(HasSubstr("offset")));
  EXPECT_EQ(run("out.mkv tape.mp4 --metrics psnr"), 3);
  EXPECT_THAT(said(), cause);
  EXPECT_THAT(refusal("out.mkv tape.mp4 --frames 0:4"), HasSubstr("tape.mp4 is interlaced"));
  EXPECT_THAT(warnings("out.mkv tape.mp4 --frames 0:4 --align crop"), cause);
  const std::string warning = warnings("out.mkv tape.mp4 --align crop");
  ASSERT_THAT(warning, cause);
  ASSERT_EQ(shell(warning.substr(warning.find("copy: ") + 6) + "true"), 0) << said();
  EXPECT_EQ(warnings("out.mkv progressive.mkv"), "");
  EXPECT_EQ(results()["means"]["psnr_rgb"], "inf");
  make_clip("short.mp4", fields + "-frames:v 6");
  EXPECT_EQ(warnings("short.mp4 tape.mp4 --align crop"), "");
}

TEST_F(PairWarnings, TheCheckForInterlacingReadsOnlyTheStartOfTheOutput) {
  make_clip(
      "tape.mp4",
      "-f lavfi -i testsrc2=s=96x64:r=50:d=20 -vf interlace -flags +ildct+ilme -preset superfast");
  make_clip("out.mkv", "-i tape.mp4 -vf setfield=prog,noise=alls=99:allf=t -c:v ffv1");
  const auto bytes_read = [] {
    std::string name;
    std::uintmax_t bytes = 0;
    std::ifstream("/proc/self/io") >> name >> bytes;
    EXPECT_EQ(name, "rchar:");
    return bytes;
  };
  ClipPair pair;
  pair.output = folder_ / "out.mkv";
  pair.reference = folder_ / "tape.mp4";
  const std::uintmax_t before = bytes_read();
  EXPECT_EQ(describe_interlaced_reference(pair), "");
  EXPECT_LT(bytes_read() - before, file_size(pair.output));
}

TEST_F(PairWarnings, AConvertedOrGreyClipGetsNoMatrixWarning) {
  pattern("untagged.mp4", "96x64", 2);
  pattern("converted.mp4", "96x64", 2, "colormatrix=bt601:bt709,setparams=colorspace=bt709");
  EXPECT_EQ(warnings("converted.mp4 untagged.mp4"), "");
  pattern("grey.mp4", "96x64", 2, "hue=s=0");
  pattern("grey709.mp4", "96x64", 2, "hue=s=0,setparams=colorspace=bt709");
  EXPECT_EQ(warnings("grey709.mp4 grey.mp4"), "");
}

TEST_F(PairWarnings, AnInputGivenAsTheReferenceIsRecognised) {
  pattern("in.mp4", "64x48", 2);
  pattern("out.mp4", "64x48", 2, "scale=256:192");
  EXPECT_EQ(run("out.mp4 in.mp4 --metrics psnr"), 3);
  EXPECT_THAT(said(),
              testing::AllOf(HasSubstr("seems to be the input"), Not(HasSubstr("--align crop"))));
  for (const std::string crop : {"crop", "centre"}) {
    EXPECT_THAT(warnings("out.mp4 in.mp4 --align " + crop),
                testing::AllOf(HasSubstr("at 4 times the scale"), Not(HasSubstr("--align c"))));
  }
  EXPECT_THAT(warnings("in.mp4 out.mp4 --align crop"),
              HasSubstr("meaningless: pass --align resize"));
  EXPECT_EQ(warnings("out.mp4 in.mp4 --align resize"), "");
  pattern("part.mp4", "64x48", 2, "scale=256:192,crop=128:96");
  EXPECT_EQ(warnings("out.mp4 part.mp4 --align centre"), "");
}

TEST_F(PairWarnings, ResizingToBlackBarsIsNoticedButAnAnamorphicOutputIsNot) {
  pattern("out.mp4", "128x72", 2);
  pattern("bars.mp4", "128x72", 2, "pad=128:96:0:12");
  pattern("below.mp4", "128x72", 2, "pad=128:96");
  pattern("large.mp4", "128x72", 2, "pad=128:96:0:12,scale=256:192");
  pattern("anamorphic.mp4", "128x72", 2, "scale=96:72");
  EXPECT_THAT(warnings("out.mp4 bars.mp4 --align resize"), HasSubstr("pass --align centre"));
  EXPECT_EQ(warnings("out.mp4 bars.mp4 --align centre"), "");
  EXPECT_THAT(warnings("out.mp4 below.mp4 --align resize"), HasSubstr("pass --align crop"));
  EXPECT_THAT(warnings("out.mp4 large.mp4 --align resize"), HasSubstr("crop the reference"));
  EXPECT_THAT(warnings("large.mp4 out.mp4 --align resize"), HasSubstr("crop the output"));
  EXPECT_EQ(warnings("anamorphic.mp4 out.mp4 --align resize"), "");
}

TEST_F(PairWarnings, AComparisonNamesOptionsThatResultsFilesIgnore) {
  pattern("a.mp4", "32x32", 2);
  ASSERT_EQ(run("a.mp4 a.mp4 --metrics ssim && mv r.json a.json"), 0);
  ASSERT_EQ(run("--compare a.json a.json"), 0);
  EXPECT_THAT(said(), Not(HasSubstr("cannot apply")));
  ASSERT_EQ(run("--compare a.json a.json --frames 0:1 --border 4"), 0);
  EXPECT_THAT(said(), HasSubstr("warning: --frames, --border cannot apply to a.json"));
  ASSERT_EQ(run("--compare a.json a.mp4 --reference a.mp4 --metrics ssim"), 0);
  EXPECT_THAT(said(),
              testing::AllOf(HasSubstr("cannot apply to a.json"), Not(HasSubstr("warning"))));
}

}  // namespace
}  // namespace oasis::eval
