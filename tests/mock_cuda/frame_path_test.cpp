// Tests the host-side cost per frame of oasis-student, with default options.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

/// Two runs that differ in length only, so that loading and the first frames cancel out.
struct PerFrame {
  static constexpr int kShort = 3, kLong = 9;
  Outcome short_run, long_run;

  double total(const std::string& label) const {
    return (long_run.total(label) - short_run.total(label)) / (kLong - kShort);
  }
  double launches(const std::string& part) const {
    return (long_run.launches(part) - short_run.launches(part)) / (kLong - kShort);
  }
};

class FramePath : public DryRun {
 protected:
  /// Writes a clip with moving content, so that no frame is a repeat or a scene cut.
  void make_moving(const std::string& size, const std::string& format) const {
    make_clip("moving.y4m", "-f lavfi -i testsrc2=size=" + size +
                                ",scroll=h=0.01 -frames:v 9 -strict -1 -pix_fmt " + format);
  }

  Outcome upscale(int frames, const std::string& options, int gpus = 1) const {
    return run(
        "oasis-infer moving.y4m out.mkv --offline --overwrite --model oasis-student "
        "--frames 0:" +
            std::to_string(frames) + " " + options,
        "MOCK_CUDA_BUSY_GPUS=" + std::to_string(gpus), gpus);
  }
};

TEST_F(FramePath, TheHostNeverHoldsTheGpuBack) {
  constexpr double input_megapixels = 854 * 480 / 1e6, output_megapixels = 16 * input_megapixels;
  make_moving("854x480", "yuv420p");
  const std::string quick_encoder = "--encoder-options preset=ultrafast";
  const PerFrame frame{upscale(PerFrame::kShort, quick_encoder),
                       upscale(PerFrame::kLong, quick_encoder)};
  ASSERT_TRUE(succeeded(frame.short_run));
  ASSERT_TRUE(succeeded(frame.long_run));
  SCOPED_TRACE(frame.long_run.output);
  EXPECT_EQ(frame.total("frames"), 1);

  EXPECT_NEAR(frame.total("MB uploaded, pinned") / input_megapixels, 1.5, 1e-3);
  EXPECT_NEAR(frame.total("MB downloaded, pinned") / output_megapixels, 1.5, 1e-3);
  EXPECT_EQ(frame.total("MB uploaded, pageable"), 0);
  EXPECT_EQ(frame.total("MB downloaded, pageable"), 0);
  EXPECT_EQ(frame.total("uploads and downloads on the default stream"), 0);

  EXPECT_LE(frame.total("launches"), 77);
  EXPECT_EQ(frame.total("synchronisations, main thread"), 0);
  EXPECT_EQ(frame.total("synchronisations"), 1) << "the writer waits for each download";

  EXPECT_GT(frame.launches("cudnn conv"), 0);
  EXPECT_EQ(frame.launches("channels last"), frame.launches("cudnn conv"));
}

TEST_F(FramePath, TenBitsTravelAsYuvOnTwoGpusWithResume) {
  make_moving("128x96", "yuv420p10le");
  const Outcome outcome = upscale(5, "--codec ffv1 --devices all --resume --part-frames 8", 2);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.total("frames"), 5);
  EXPECT_NEAR(outcome.after_warm_up("MB downloaded, pinned"), 5 * 3 * 512 * 384 / 1e6, 1e-3);
  EXPECT_GT(outcome.total("MB between GPUs"), 0);
}

TEST_F(FramePath, TheEncoderGetsTheDownloadedSamples) {
  make_moving("64x48", "yuv420p");
  make_clip("frames.raw", "-i moving.y4m -s 256x192 -f rawvideo");
  ASSERT_TRUE(succeeded(run("oasis-infer moving.y4m out.mkv --model bicubic --codec ffv1",
                            "MOCK_CUDA_FRAMES=frames.raw")));
  EXPECT_EQ(shell("ffmpeg -v error -i out.mkv -f rawvideo - | cmp - frames.raw"), 0);
}

}  // namespace
}  // namespace mock
