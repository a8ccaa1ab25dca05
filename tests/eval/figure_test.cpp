// oasis-eval --compare --figure.
#include <ATen/Functions.h>
#include <gmock/gmock.h>

#include "eval/frame_stream.h"
#include "stored_runs.h"

namespace oasis::eval {
namespace {

using testing::HasSubstr;

class Figure : public StoredRuns {
 protected:
  static int moving(int t, int c, int y, int x) { return pattern_reference(t, c, y, x + 3 * t); }

  at::Tensor image(const std::string& path, std::int64_t frame = 0) const {
    return FrameStream(folder_ / path, {.frames = {.first_frame = frame}})
        .next()
        .value_or(at::Tensor());
  }
  /// The box 8,4,10,6 of a frame.
  at::Tensor box_of(const std::string& clip, std::int64_t frame) const {
    return image(clip, frame).narrow(1, 4, 6).narrow(2, 8, 10);
  }

  /// Scores bicubic on the sets A and B into `out`.
  void evaluate_sets() const {
    for (const std::string set : {"A", "B"}) {
      make_clip(set + "/hq/a", 3, 32, 24, moving);
      make_clip(set + "/lq/a", 3, 8, 6,
                [&](int t, int c, int y, int x) { return moving(t, c, 4 * y, 4 * x + set[0]); });
    }
    ASSERT_EQ(run("--model bicubic --dataset A B --output out --metrics psnr --no-check-content"),
              0)
        << said();
  }
};

TEST_F(Figure, AFolderGetsThePixelsOfTheStoredClips) {
  evaluate_sets();
  ASSERT_EQ(shell("mv out moved && cp -r moved second && rm -r second/B"), 0);
  ASSERT_EQ(run("--compare m=moved m=second --figure f --clip B/a --frame 2 --box 8,4,10,6"), 0)
      << said();
  EXPECT_TRUE(image("f/crop-m.png").equal(box_of("moved/B/a.mkv", 2)));
  EXPECT_TRUE(image("f/crop-ground truth.png").equal(box_of("B/hq/a", 2)));
  // OpenCV and LibTorch may round a value differently.
  EXPECT_TRUE(at::allclose(image("f/crop-bicubic.png").to(at::kInt),
                           image("f/crop-m.png").to(at::kInt), 0, 1));
  for (const std::int64_t frame : {0, 1, 2}) {
    EXPECT_TRUE(image("f/profile-m.png")
                    .select(1, frame)
                    .equal(box_of("moved/B/a.mkv", frame).select(1, 3)));
  }
}

TEST_F(Figure, AFolderGetsALatexLayoutForAnyName) {
  make_clip("gt", 3, 32, 24, moving);
  ASSERT_EQ(run("--compare 'ρ=4% #1=gt' --reference gt --metrics psnr --figure f --box 8,4,10,6"),
            0)
      << said();
  EXPECT_THAT(read_file("f/figure.tex"), HasSubstr(R"({figure-1.png}{$\rho$=4\% \#1})"));
  EXPECT_TRUE(image("f/figure-1.png")
                  .narrow(1, 0, std::int64_t{6} * 28)
                  .equal(box_of("gt", 1).repeat_interleave(28, 1).repeat_interleave(28, 2)));
}

TEST_F(Figure, ReplacesOnlyItsOwnLayout) {
  make_clip("gt", 3, 32, 24, moving);
  const auto draw = [this](const std::string& name) {
    EXPECT_EQ(run("--compare " + name + "=gt --reference gt --metrics psnr --figure f"), 0)
        << said();
  };
  draw("first");
  draw("second");
  EXPECT_THAT(read_file("f/figure.tex"), HasSubstr("{second}"));
  write_file("f/figure.tex", "my layout");
  write_file("f/figure-1.png", "my diagram");
  draw("third");
  EXPECT_EQ(read_file("f/figure.tex"), "my layout");
  EXPECT_TRUE(exists(folder_ / "f/crop-third.png"));
  ASSERT_EQ(shell("rm f/figure.tex f/figure-0.png"), 0);
  draw("fourth");
  EXPECT_EQ(read_file("f/figure-1.png"), "my diagram");
}

TEST_F(Figure, FindsTheClipsOfOtherPrograms) {
  make_clip("gt/sub/a", 3, 32, 24, moving);
  make_clip("theirs/A/sub/a_x4", 3, 32, 24, moving);
  ASSERT_EQ(run("theirs/A gt --metrics psnr --json theirs/A.json && mv theirs moved"), 0) << said();
  ASSERT_EQ(run("--compare m=moved --figure f --box 8,4,10,6"), 0) << said();
  EXPECT_TRUE(image("f/crop-m.png").equal(box_of("gt/sub/a", 1)));
}

TEST_F(Figure, NeverChangesAnInput) {
  evaluate_sets();
  ASSERT_EQ(shell("cp -r B/lq other && ln -s A/hq/a link && mv B/hq/a/1.png frame.png && "
                  "ln -s ../../../frame.png B/hq/a/1.png && cp -r A before"),
            0)
      << said();
  for (const char* figure : {"A/hq/a/1.png", "A/lq/a/new.png", "link/", "frame.png", "./",
                             "other/a/1.png --input other", "A/ --table A/figure.tex"}) {
    EXPECT_EQ(run(std::string("--compare out --figure ") + figure), 2) << figure;
    EXPECT_THAT(said(), HasSubstr("give the figure a place of its own"));
  }
  EXPECT_EQ(shell("diff -r -x figure.tex A before"), 0) << said();
  for (int pass = 0; pass < 2; ++pass) {
    EXPECT_EQ(run("--compare out --reference A/hq --figure A/hq/f.png"), 0) << said();
  }
}

TEST_F(Figure, ACroppedMethodShowsTheSamePlaceWithoutSmoothing) {
  make_clip("gt", 3, 40, 32, moving);
  make_clip("cut", 2, 32, 24,
            [](int t, int c, int y, int x) { return moving(t, c, y + 4, x + 4); });
  const std::string arguments =
      "--compare cut gt --reference gt --metrics psnr --align centre --figure ";
  ASSERT_EQ(run(arguments + "f --box 8,4,10,6"), 0) << said();
  EXPECT_TRUE(image("f/crop-cut.png").equal(box_of("gt", 1)));
  ASSERT_EQ(run(arguments + "f.png"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("--frame 1 --box 8,4,24,24"));
  // The last crop is enlarged 12 times. It lies below its label, 4 pixels from the right edge.
  const at::Tensor figure = image("f.png"), crop = image("gt", 1).narrow(1, 4, 24).narrow(2, 8, 24);
  EXPECT_TRUE(figure.narrow(1, 34, 288)
                  .narrow(2, figure.size(2) - 292, 288)
                  .equal(crop.repeat_interleave(12, 1).repeat_interleave(12, 2)));
}

TEST_F(Figure, NeverShowsTheClipThatReplacedAMethodsOwn) {
  evaluate_sets();
  ASSERT_EQ(run("--model bicubic --color-fix adain --dataset A --output out --metrics psnr "
                "--no-check-content"),
            0);
  EXPECT_EQ(run("--compare old=out/earlier-1/A.json new=out --figure f.png"), 3);
  EXPECT_THAT(said(), HasSubstr("out/A/a.mkv was replaced by another model's clip after old"));
  EXPECT_EQ(run("--compare out/A.json --figure f.png"), 0) << said();
}

TEST_F(Figure, SaysWhatIsMissingOrOutside) {
  evaluate_sets();
  ASSERT_EQ(shell("rm out/B/a.mkv"), 0);
  for (const auto& [arguments, advice] : {std::pair{"--clip a", "choose from A/a, B/a"},
                                          {"--clip B/a", "no upscaled clip a at out/B/a.mkv"},
                                          {"--frame 3", "frames 0 to 2"},
                                          {"--box 30,0,4,4", "within 0,0,32,24"},
                                          {"--box 1,2,0,4", "X,Y,WIDTH,HEIGHT"}}) {
    EXPECT_THAT(run(std::string("--compare out --figure f.png ") + arguments),
                testing::AnyOf(2, 3));
    EXPECT_THAT(said(), HasSubstr(advice));
  }
  ASSERT_EQ(shell("cp -r out part && rm part/A.json"), 0);
  EXPECT_EQ(run("--compare out x=part --figure f.png"), 3);
  EXPECT_THAT(said(), HasSubstr("x has no clips of the set A"));
  ASSERT_EQ(shell("mv A/hq truth"), 0);
  EXPECT_EQ(run("--compare out --figure f.png"), 3);
  EXPECT_THAT(said(), HasSubstr("or pass --reference"));
  EXPECT_EQ(run("--compare out --figure f.png --reference truth"), 0) << said();
}

}  // namespace
}  // namespace oasis::eval
