// Truncated inputs, and runs that cannot finish.
#include <fmt/format.h>

#include <filesystem>
#include <string>

#include "footage_fixture.h"
#include "model/oasis/initialise_model.h"
#include "oasis/nn/head_map.h"

namespace oasis::jobs {
namespace {

class EarlyEnd : public FootageTest {
 protected:
  /// Copies the start of `whole` to `name`, cutting it off in the middle of a packet.
  void truncate(const std::string& whole, const std::string& name) const {
    const std::string bytes = read_file(whole);
    write_file(name, bytes.substr(0, bytes.size() / 188 * 6 / 10 * 188 + 3));
  }

  /// Returns the frame count of `out.unfinished.EXTENSION` and removes the file. It must decode
  /// without errors and be the only output left.
  int unfinished_frames(const std::string& extension) const {
    const std::string name = "out.unfinished." + extension;
    EXPECT_EQ(output_of("ls -d out.*"), name + "\n");
    EXPECT_EQ(output_of(test::forked(kFfmpeg) + "-i " + name + " -f null -"), "");
    const int frames = frame_count(name);
    std::filesystem::remove(folder_ / name);
    return frames;
  }

  void make_model(const std::string& expression) const {
    model::ModelDescription about = model::nano_description();
    about.head_map = nn::all_global(about.dit.layers, about.dit.num_heads);
    about.head_map->layers[0][0] = "mine=" + expression;
    model::initialise_model_folder(folder_ / "model", about, 1);
    // Without the noise, all frames are equal at this size, and the last chunk would be skipped.
    make_clip("in.mkv", "-f lavfi -i testsrc2=s=16x16,noise=alls=20:allf=t -frames:v 12 -c:v ffv1");
  }
  int run_model() const {
    return shell(
        test::forked("oasis-infer in.mkv out.mkv --threads 1 --model model --chunk 9 --overlap 0"));
  }
};

TEST_F(EarlyEnd, AStreamThatBreaksOffIsDamaged) {
  const std::string from_pipe =
      " | " + test::forked(kInfer) + "- out.mkv --scale 1 --codec ffv1 --overwrite";
  for (const char* format : {"yuv4mpegpipe", "matroska -c:v ffv1", "mpegts"}) {
    SCOPED_TRACE(format);
    output_of(test::forked(kFfmpeg) + "-f lavfi -i testsrc2=s=64x48:d=1 -f " + format +
              " - > whole");
    truncate("whole", "cut");
    EXPECT_EQ(shell("cat whole" + from_pipe), 0) << said();
    EXPECT_EQ(infer("cut out.mkv --scale 1 --overwrite"), 5) << said();
    EXPECT_EQ(shell("cat cut" + from_pipe), 5) << said();
    EXPECT_THAT(said(), testing::HasSubstr("the decodable part is kept"));
    EXPECT_GT(frame_count("out.mkv"), 0);
  }
}

TEST_F(EarlyEnd, ABatchCountsDamagedFiles) {
  make_clip("in/good.mkv", "-f lavfi -i testsrc2=s=64x48:d=2 -c:v ffv1");
  truncate("in/good.mkv", "in/cut.mkv");
  EXPECT_EQ(infer("in large --scale 1"), 5);
  EXPECT_THAT(said(), testing::HasSubstr("error: in: 1 of 2 files was damaged"));
  write_file("in/empty.mkv");
  EXPECT_EQ(infer("in large --scale 1"), 6);
  EXPECT_THAT(said(), testing::HasSubstr("1 of 3 files failed, and 1 of 3 files was damaged"));
}

TEST_F(EarlyEnd, AHangupKeepsTheFinishedFrames) {
  make_clip("in.y4m", "-f lavfi -i testsrc2=s=64x48:d=12");
  // When cat returns, all but the frames in the pipe and in the queues have been written.
  EXPECT_EQ(shell("mkfifo pipe; env --default-signal=HUP " + kInfer +
                  "pipe out.mp4 --scale 1 & { cat in.y4m; kill -HUP $!; } > pipe; wait $!"),
            143)
      << said();
  EXPECT_GT(unfinished_frames("mp4"), 100);
}

TEST_F(EarlyEnd, AFullDiskKeepsTheFinishedFrames) {
  make_clip("in.mkv",
            "-f lavfi -i testsrc2=s=64x48:d=3,noise=alls=80:allf=t -f lavfi -i sine=d=3 -c:v ffv1 "
            "-c:a aac");
  for (const std::string extension : {"mp4", "mkv", "y4m"}) {
    SCOPED_TRACE(extension);
    EXPECT_EQ(shell(fmt::format("prlimit --fsize=100000 {} in.mkv out.{} --scale 1 {}", kInfer,
                                extension, extension == "y4m" ? "" : "--crf 1")),
              1);
    EXPECT_THAT(said(), testing::HasSubstr("is the disk full?"));
    EXPECT_GT(unfinished_frames(extension), 10);
  }
}

TEST_F(EarlyEnd, AnErrorOfTheModelKeepsTheFinishedFrames) {
  make_model("T != 2");  // The pattern fails on the last chunk, of 3 frames.
  EXPECT_EQ(run_model(), 2);
  EXPECT_THAT(said(), testing::HasSubstr("attends to no key"));
  EXPECT_EQ(unfinished_frames("mkv"), 9);
}

TEST_F(EarlyEnd, APatternIsTriedOnOneFrameAtTheStart) {
  make_model("dt != 0");
  EXPECT_EQ(run_model(), 2);
  EXPECT_THAT(said(), testing::HasSubstr("a scene of one frame"));
  EXPECT_THAT(said(), testing::HasSubstr("1x4x4 grid"));
  EXPECT_NE(shell("ls out.*"), 0) << said();
}

}  // namespace
}  // namespace oasis::jobs
