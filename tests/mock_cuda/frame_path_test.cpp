// What a frame of oasis-student costs the host, with default options.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

class FramePath : public DryRun {
 protected:
  /// Moving content: no frame repeats another, and none is a scene cut.
  void make_clip(const std::string& size, const std::string& format) const {
    ASSERT_EQ(shell("ffmpeg -v error -y -f lavfi -i testsrc2=size=" + size +
                    ",scroll=h=0.01 -frames:v 9 -strict -1 -pix_fmt " + format + " moving.y4m"),
              0);
  }

  Outcome upscale(int frames, const std::string& options, int gpus = 1) const {
    return run(
        "oasis-infer moving.y4m out.mkv --offline --overwrite --model oasis-student "
        "--frames 0:" +
            std::to_string(frames) + " " + options,
        "", gpus);
  }
};

TEST_F(FramePath, TenBitsTravelAsYuvOnTwoGpusWithResume) {
  make_clip("128x96", "yuv420p10le");
  const Outcome outcome = upscale(5, "--codec ffv1 --devices all --resume --part-frames 8", 2);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.total("frames"), 5);
  EXPECT_NEAR(outcome.after_warm_up("MB downloaded, pinned"), 5 * 3 * 512 * 384 / 1e6, 1e-3);
  EXPECT_GT(outcome.total("MB between GPUs"), 0);
}

TEST_F(FramePath, TheEncoderGetsTheDownloadedSamples) {
  make_clip("64x48", "yuv420p");
  ASSERT_EQ(shell("ffmpeg -v error -i moving.y4m -s 256x192 -f rawvideo frames.raw"), 0);
  ASSERT_TRUE(succeeded(run("oasis-infer moving.y4m out.mkv --model bicubic --codec ffv1",
                            "MOCK_CUDA_FRAMES=frames.raw")));
  EXPECT_EQ(shell("ffmpeg -v error -i out.mkv -f rawvideo - | cmp - frames.raw"), 0);
}

}  // namespace
}  // namespace mock
