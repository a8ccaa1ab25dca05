// oasis-eval --dataset with --frames.
#include "core/files/input_identity.h"
#include "eval/frame_stream.h"
#include "eval_shell.h"
#include "media/result_mark.h"

namespace oasis::eval {
namespace {

class SetRanges : public EvalShell {
 protected:
  SetRanges() {
    pattern("set/GT/a.mp4", "64x64", 14);
    pattern("set/LQ/a.mp4", "64x64", 14, "scale=16:16,noise=alls=20:allf=t");
  }

  /// Returns the PSNR of each scored frame.
  std::vector<double> score(const std::string& options) const {
    EXPECT_EQ(run("--dataset set --output out --metrics psnr --precision fp32 " + options), 0)
        << said();
    return results()["sets"][0]["clips"][0]["per_frame"]["psnr_rgb"];
  }

  bool reuses(const std::string& options) const {
    score("--model bicubic " + options);
    return said().find("already upscaled") != std::string::npos;
  }

  std::int64_t length() const { return count_frames(output_, {}); }

  const std::filesystem::path output_ = folder_ / "out/set/a.mkv";
};

TEST_F(SetRanges, FramesScoreAsInAWholeRun) {
  const auto first_chunk = score("--model oasis-mini --frames 3:4");
  EXPECT_EQ(length(), 4);
  const auto overlap = score("--model oasis-mini --frames 7:9");
  EXPECT_EQ(length(), 9);
  const auto whole = score("--model oasis-mini");
  ASSERT_EQ(whole.size(), 14U);
  EXPECT_THAT(first_chunk, testing::ElementsAre(whole[3]));
  EXPECT_THAT(overlap, testing::ElementsAre(whole[7], whole[8]));
}

TEST_F(SetRanges, ALongerOutputIsReusedAndNeverShortened) {
  EXPECT_FALSE(reuses("--frames 0:13"));
  EXPECT_TRUE(reuses("--frames 3:4"));
  EXPECT_FALSE(reuses("--frames 0:14"));
  EXPECT_TRUE(reuses(""));
  EXPECT_TRUE(reuses("--frames 3:4"));
  EXPECT_FALSE(reuses("--frames 3:4 --fresh"));
  EXPECT_EQ(length(), 14);
}

TEST_F(SetRanges, OnlyWholeOutputsOfEarlierReleasesAreReused) {
  for (const std::int64_t end : {media::FrameRange().end_frame, std::int64_t{4}}) {
    reuses("");
    std::string mark = media::stored_fingerprint(output_);
    mark.erase(mark.rfind(',')).replace(2, 16, short_hash(fmt::format("64x64 true {}", end)));
    media::mark_result(output_, mark);
    EXPECT_EQ(reuses("--frames 3:4"), end != 4);
  }
}

}  // namespace
}  // namespace oasis::eval
