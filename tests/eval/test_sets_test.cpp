// oasis-eval --model --dataset on miniature test sets.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cmath>
#include <nlohmann/json.hpp>
#include <vector>

#include "../model/tiny_weights.h"
#include "core/assumed_cpu_bf16.h"
#include "core/files/input_identity.h"
#include "eval/sets/set_upscaler.h"
#include "eval_fixture.h"
#include "media/result_mark.h"
#include "model/oasis/initialise_model.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::eval {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

constexpr int kSetFrames = 2;

/// Saturated colours with fine detail, which a conversion to 4:2:0 would lose.
int colour_waves(int t, int c, int y, int x) {
  return static_cast<int>(127.5 + 90 * std::sin(0.21 * x + 0.13 * y + 0.5 * t + 2.1 * c) +
                          37 * std::sin(0.45 * x - 0.4 * y - 2.1 * c));
}

int quarter_waves(int t, int c, int y, int x) { return colour_waves(t, c, 4 * y + 2, 4 * x + 2); }

/// `colour_waves`, off by one code value in a checkerboard that any resampling would change.
int rough_waves(int t, int c, int y, int x) { return colour_waves(t, c, y, x) ^ (x + y) % 2; }
/// DOVE's protocol adds 1e-8 to the mean squared error.
const double kRoughWavesPsnr = -10 * std::log10(0.5 / (255 * 255) + 1e-8);

// An independent reference: Keys' cubic and PSNR in double precision, without LibTorch.

using Rows = std::vector<std::vector<double>>;

double keys_cubic(double distance, double a) {
  const double d = std::abs(distance);
  if (d < 1) return ((a + 2) * d - (a + 3)) * d * d + 1;
  return d < 2 ? a * (((d - 5) * d + 8) * d - 4) : 0;
}

/// Resamples each row to `size` values, and transposes. Upscaling repeats the edge (a = -0.75).
/// Downscaling widens the kernel and renormalises it at the edge (a = -0.5).
Rows resample_and_transpose(const Rows& rows, std::size_t size) {
  const int length = static_cast<int>(rows.front().size());
  const double step = length / static_cast<double>(size);
  Rows result(size);
  for (std::size_t i = 0; i < size; ++i) {
    const double centre = (static_cast<double>(i) + 0.5) * step - 0.5;
    for (const auto& row : rows) {
      double sum = 0, weights = 0;
      for (int k = step > 1 ? 0 : -2; k < (step > 1 ? length : length + 2); ++k) {
        const double weight =
            step > 1 ? keys_cubic((k - centre) / step, -0.5) : keys_cubic(k - centre, -0.75);
        sum += weight * row[static_cast<std::size_t>(std::clamp(k, 0, length - 1))];
        weights += weight;
      }
      result[i].push_back(sum / weights);
    }
  }
  return result;
}

Rows resample_square(const Rows& rows, std::size_t size) {
  Rows result = resample_and_transpose(resample_and_transpose(rows, size), size);
  for (auto& row : result) {
    for (double& value : row) value = std::clamp(value, 0.0, 255.0);
  }
  return result;
}

Rows painted_square(const Paint& paint, int t, int c, int side) {
  Rows rows(static_cast<std::size_t>(side));
  for (int y = 0; y < side; ++y) {
    for (int x = 0; x < side; ++x) rows[static_cast<std::size_t>(y)].push_back(paint(t, c, y, x));
  }
  return rows;
}

/// Returns the PSNR against `colour_waves` of an LQ clip with `side` pixels per side, after
/// resizing it to 16 and upscaling it to 64.
double bicubic_psnr(const Paint& lq, int side) {
  double decibels = 0;
  for (int t = 0; t < kSetFrames; ++t) {
    double squares = 0;
    for (int c = 0; c < 3; ++c) {
      const Rows output = resample_square(resample_square(painted_square(lq, t, c, side), 16), 64);
      const Rows truth = painted_square(colour_waves, t, c, 64);
      for (std::size_t y = 0; y < 64; ++y) {
        for (std::size_t x = 0; x < 64; ++x) {
          squares += std::pow(std::round(output[y][x]) - truth[y][x], 2);
        }
      }
    }
    decibels += 10 * std::log10(255.0 * 255 * 3 * 64 * 64 / squares);
  }
  return decibels / kSetFrames;
}

class TestSets : public EvalTest {
 protected:
  int run(const std::string& arguments, const std::string& model = "bicubic") const {
    return shell(test::forked(
        fmt::format("oasis-eval --offline --threads 1 --model {} --output out --metrics psnr {}",
                    model, arguments)));
  }

  // Selects fp32, also for scripts/rho_curve, which has no option for the precision.
  const test::AssumedCpuBf16 fp32_{"0"};

  /// Adds one clip in DOVE's layout, as folders of frames.
  void add_clip(const std::string& set, const std::string& clip, int side, const Paint& lq) const {
    make_clip(fmt::format("{}/GT/{}", set, clip), kSetFrames, 64, 64, colour_waves);
    make_clip(fmt::format("{}/LQ/{}", set, clip), kSetFrames, side, side, lq);
  }

  /// Encodes clip 000 of the folder `frames` as a video in `frames`-Video, and removes the folder.
  void convert_to_video(const std::string& frames) const {
    test::make_clip(frames + "-Video/000.mkv", "-i " + frames + "/000/%d.png -c:v ffv1", folder_);
    std::filesystem::remove_all(folder_ / frames);
  }

  double psnr_of(const std::string& set) const {
    return nlohmann::json::parse(read_file(fmt::format("out/{}.json", set)))["means"]["psnr_rgb"];
  }
};

TEST_F(TestSets, BothKindsAgreeWithAnIndependentComputation) {
  add_clip("UDM10", "000", 16, quarter_waves);
  add_clip("MVSR4x", "000", 64, rough_waves);
  convert_to_video("UDM10/LQ");
  convert_to_video("MVSR4x/GT");
  ASSERT_EQ(run("--dataset UDM10 MVSR4x/ --json r.json --csv r.csv --html r.html"), 0) << said();
  EXPECT_NEAR(psnr_of("UDM10"), bicubic_psnr(quarter_waves, 16), 0.002);
  EXPECT_NEAR(psnr_of("MVSR4x"), kRoughWavesPsnr, 0.002) << "the input itself is scored";

  EXPECT_THAT(said(), HasSubstr("Published, set MVSR4x"));
  const std::string summary = said().substr(said().find("Summary"));
  EXPECT_THAT(summary,
              ContainsRegex(fmt::format("UDM10 +bicubic .this run. +{:.2f}", psnr_of("UDM10"))));
  EXPECT_THAT(summary, ContainsRegex("UDM10 +OASIS +25.63"));
  EXPECT_THAT(summary, ContainsRegex("MVSR4x +DOVE +22.42"));
  EXPECT_THAT(summary,
              HasSubstr("note: MVSR4x: LQ has the size of GT, so the model ran at scale 1"));
  EXPECT_THAT(summary, Not(HasSubstr("warning")));
  const auto sets = nlohmann::json::parse(read_file("r.json")).at("sets");
  ASSERT_EQ(sets.size(), 2U);
  EXPECT_EQ(sets[1].at("set"), "MVSR4x");
  EXPECT_EQ(sets[1].at("protocol"), "dove");
  EXPECT_THAT(read_file("r.csv"), HasSubstr("set,method,clips,psnr_rgb,source\nUDM10,bicubic,1,"));
  EXPECT_EQ(read_file("r.csv"), read_file("out/summary.csv"));
  EXPECT_THAT(read_file("r-MVSR4x.html"), HasSubstr("</html>"));
}

TEST_F(TestSets, EachSeedOfAPackedSetIsScored) {
  make_clip("clips/000", kSetFrames, 64, 64, colour_waves);
  convert_to_video("clips");
  const std::string pack = test::forked(
      "oasis-data pack --whole --config nano-stage2.yaml --set start=. "
      "--set data.train=clips-Video ");
  ASSERT_EQ(shell(pack + "one --set degradation=bicubic"), 0) << said();
  ASSERT_EQ(shell(pack + "two --seeds 2"), 0) << said();
  ASSERT_EQ(run("--dataset one --dataset two"), 0) << said();
  // The tolerance allows for the rounding of the packed LQ.
  EXPECT_NEAR(psnr_of("one"), bicubic_psnr(colour_waves, 64), 0.05);
  EXPECT_LT(psnr_of("two-seed0"), psnr_of("one"));
  EXPECT_NE(psnr_of("two-seed0"), psnr_of("two-seed1"));
}

TEST_F(TestSets, ResumingKeepsOnlyWhatIsStillValid) {
  add_clip("set", "a", 16, quarter_waves);
  add_clip("set", "b", 16, quarter_waves);
  ASSERT_EQ(run("--dataset set"), 0) << said();
  const double first = psnr_of("set");

  make_clip("set/LQ/b", kSetFrames, 16, 16,
            [](int t, int c, int y, int x) { return quarter_waves(t, c, y, x) / 2; });
  ASSERT_EQ(run("--dataset set"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("a: already upscaled"));
  EXPECT_THAT(said(), HasSubstr("a: already done"));
  EXPECT_THAT(said(), Not(HasSubstr("b: already")));
  EXPECT_LT(psnr_of("set"), first - 1);

  ASSERT_EQ(run("--dataset set --fresh"), 0) << said();
  EXPECT_THAT(said(), Not(HasSubstr("already")));
}

TEST_F(TestSets, PhotosPairByMarksOfRoleAndScale) {
  make_clip("big", 1, 64, 64, colour_waves);
  make_clip("small", 1, 16, 16, quarter_waves);
  ASSERT_EQ(
      shell("mkdir -p five/hq five/lq flat div/HR div/LR_bicubic/X4; for n in baby bird; do "
            "for to in five/hq/${n}_HR flat/${n}_HR div/HR/$n; do cp big/0.png $to.png; done; "
            "for to in five/lq/${n}_LR flat/${n}_LR div/LR_bicubic/X4/${n}x4; do "
            "cp small/0.png $to.png; done; done"),
      0);
  ASSERT_EQ(run("--dataset five flat div"), 0) << said();
  for (const char* set : {"five", "flat", "div"}) {
    const auto results = nlohmann::json::parse(read_file(fmt::format("out/{}.json", set)));
    EXPECT_EQ(results["clips"].size(), 2U) << set;
    EXPECT_EQ(psnr_of(set), psnr_of("five")) << set;
  }
}

TEST_F(TestSets, UnusableClipsAreNamedAndTheSummarySaysSo) {
  add_clip("set", "good", 16, quarter_waves);
  add_clip("set", "taken", 16, quarter_waves);
  write_file("out/set/taken.mkv", "somebody's file");
  add_clip("set", "wide", 16, quarter_waves);
  make_clip("set/LQ/wide", kSetFrames, 32, 16, quarter_waves);
  make_clip("set/GT/lonely", kSetFrames, 64, 64, colour_waves);
  make_clip("set/GT/broken", kSetFrames, 64, 64, colour_waves);
  write_file("set/LQ/broken.mkv", "text");
  EXPECT_EQ(run("--dataset set --no-check-content"), 6) << said();
  EXPECT_THAT(said(), HasSubstr("warning: set: only 1 of 5 clips were scored"));
  EXPECT_THAT(said(), HasSubstr("has no LQ clip named lonely"));
  EXPECT_THAT(said(), HasSubstr("set/LQ/wide is 32x16"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "out/set/wide.mkv"));
  EXPECT_EQ(read_file("out/set/taken.mkv"), "somebody's file");
}

TEST_F(TestSets, FramesKeepTheirNumbersThroughTheUpscaledVideo) {
  const auto scores_without = [this](const std::string& set, const std::string& missing,
                                     const std::string& options = "") {
    make_clip(set + "/GT/a", 6, 64, 64, colour_waves);
    make_clip(set + "/LQ/a", 6, 16, 16, quarter_waves);
    EXPECT_EQ(shell(fmt::format("(cd {} && rm -f {})", set, missing)), 0);
    EXPECT_EQ(run(fmt::format("--dataset {} {}", set, options)), 0) << said();
    return psnr_of(set);
  };
  const double whole = scores_without("whole", "");
  EXPECT_NEAR(scores_without("same", "GT/a/1.png LQ/a/1.png"), whole, 0.1);
  EXPECT_NEAR(scores_without("input", "LQ/a/1.png"), whole, 0.1);
  EXPECT_NEAR(scores_without("each", "GT/a/4.png LQ/a/1.png"), whole, 0.1);
  EXPECT_NEAR(scores_without("range", "GT/a/4.png LQ/a/1.png", "--frames 0:4"), whole, 0.1);
  ASSERT_EQ(run("--dataset range --frames 0:3"), 0) << said();
  EXPECT_NEAR(psnr_of("range"), whole, 0.1) << "with the longer output of the run before";
}

TEST_F(TestSets, EqualNamesMakeOneSetAndWrongInputsAreScoredUnlessTheyAreMost) {
  for (const int n : {1, 2, 3, 4}) {
    const std::string source = fmt::format(
        "-f lavfi -i color=gray:s=12x12,noise=alls=100:all_seed={} -frames:v 1 -c:v ffv1", n);
    test::make_clip(fmt::format("set/HR/box{}.mkv", n), source + " -s 96x96", folder_);
    test::make_clip(fmt::format("set/LR/box{}.mkv", n), source + " -s 24x24", folder_);
  }
  ASSERT_EQ(run("--dataset set"), 0) << said();
  EXPECT_EQ(nlohmann::json::parse(read_file("out/set.json"))["clips"].size(), 4U);
  ASSERT_EQ(shell("cp set/LR/box1.mkv set/LR/box2.mkv && cp -r set dove && mv dove/HR dove/GT && "
                  "mv dove/LR dove/LQ"),
            0);
  for (const std::string set : {"set", "dove"}) {
    EXPECT_EQ(run("--quiet --dataset " + set), 0) << said();
    EXPECT_THAT(said(), HasSubstr("look different, but are used: 1"));
    const auto results = nlohmann::json::parse(read_file(fmt::format("out/{}.json", set)));
    EXPECT_EQ(results.at("count"), 4);
    EXPECT_THAT(results.at("warnings").dump(), HasSubstr("box2.mkv"));
    ASSERT_EQ(shell(fmt::format("cd {}/L? && cp box1.mkv box3.mkv && cp box1.mkv box4.mkv", set)),
              0);
    EXPECT_EQ(run("--dataset " + set), 6);
    EXPECT_THAT(said(), ContainsRegex("box2.mkv: it and its LQ [a-zA-Z/]*box2.mkv show different"));
    EXPECT_EQ(run("--no-check-content --dataset " + set), 0) << said();
  }
}

TEST_F(TestSets, InputAndGroundTruthGetOneColourMatrix) {
  test::make_clip("none/GT/a.y4m", "-f lavfi -i smptebars=s=1280x16 -frames:v 1", folder_);
  test::make_clip("none/LQ/a.y4m", "-i none/GT/a.y4m -s 320x4", folder_);
  for (const std::string side : {"GT", "LQ"}) {
    test::make_clip("both/" + side + "/a.mkv",
                    "-i none/" + side + "/a.y4m -vf setparams=colorspace=bt709 -c:v ffv1", folder_);
  }
  ASSERT_EQ(
      shell("mkdir onlyGT onlyLQ && cp -r both/GT none/LQ onlyGT && cp -r none/GT both/LQ onlyLQ"),
      0);
  ASSERT_EQ(run("--dataset both onlyGT onlyLQ"), 0) << said();
  const double tagged = psnr_of("both");
  EXPECT_NEAR(psnr_of("onlyGT"), tagged, 0.001);
  EXPECT_NEAR(psnr_of("onlyLQ"), tagged, 0.001);
  ASSERT_EQ(run("--dataset none --protocol plain"), 0) << said();
  EXPECT_NEAR(psnr_of("none"), tagged, 0.001);
}

TEST_F(TestSets, MistakesStopTheRunBeforeAnyWork) {
  add_clip("set", "a", 16, quarter_waves);
  EXPECT_EQ(run("--dataset set set/GT"), 3);
  EXPECT_THAT(said(), HasSubstr("set/GT has no folder LQ-Video"));
  EXPECT_EQ(run("--dataset set ./set/"), 2);
  EXPECT_EQ(run("--dataset set --published UDM11"), 2);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "out"));
}

TEST_F(TestSets, AProtocolAloneCropsAtMost16Pixels) {
  make_clip("gt/a", 1, 32, 32, colour_waves);
  make_clip("near/a", 1, 48, 16, colour_waves);
  make_clip("far/a", 1, 32, 49, colour_waves);
  const std::string score =
      test::forked("oasis-eval --reference gt --protocol dove --metrics psnr --output ");
  EXPECT_EQ(shell(score + "near"), 0) << said();
  EXPECT_EQ(shell(score + "far --align crop"), 0) << said();
  EXPECT_EQ(shell(score + "far"), 3) << said();  // fails although a score is cached
  EXPECT_THAT(said(), HasSubstr("crops at most 16 pixels"));
}

TEST_F(TestSets, RhoCurveScoresASetsOwnInput) {
  add_clip("MVSR4x", "000", 64, colour_waves);
  convert_to_video("MVSR4x/LQ");
  ASSERT_EQ(run("--dataset MVSR4x", "oasis-tiny"), 0) << said();
  // The script finds the programs relative to its own path.
  ASSERT_EQ(shell(fmt::format("mkdir scripts build && ln -s '{0}' build/bin && "
                              "cp '{1}/scripts/rho_curve' scripts && "
                              "ln -s '{1}/models/oasis-tiny' model-0.4 && "
                              "scripts/rho_curve 'model-{{}}' MVSR4x 0.4",
                              test::bin_dir(), test::source_dir())),
            0)
      << said();
  EXPECT_THAT(said(), HasSubstr(fmt::format("0.4\t{:.2f}\t", psnr_of("MVSR4x"))));
}

TEST_F(TestSets, AModelOfAnotherScaleRunsAtItsOwn) {
  add_clip("set", "a", 64, colour_waves);
  test::write_tiny_compact(folder_ / "x2.safetensors", 2);
  ASSERT_EQ(run("--dataset set", "x2.safetensors"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("downscaled by 2"));
}

TEST_F(TestSets, TheSummarySaysIfOnlyThisRunDownscaledTheInput) {
  add_clip("MVSR4x", "000", 64, colour_waves);
  ASSERT_EQ(run("--dataset MVSR4x", "oasis-tiny"), 0) << said();
  const std::string summary = said().substr(said().find("Summary"));
  EXPECT_THAT(summary, HasSubstr("the input was downscaled by 4"));
  EXPECT_THAT(summary, HasSubstr("the published rows was not downscaled"));
  EXPECT_THAT(read_file("out/MVSR4x.json"), HasSubstr("input downscaled"));
}

TEST_F(TestSets, AModelThatBeginsByUpscalingGetsFullSizeInputUnchanged) {
  // 70x66 is not a multiple of 16, which the model needs.
  make_clip("set/GT/a", kSetFrames, 70, 66, colour_waves);
  make_clip("set/LQ/a", kSetFrames, 70, 66, rough_waves);
  model::ModelDescription about = model::nano_description();
  about.projector = model::ProjectorMode::upsampled_8x;
  // An untrained model adds nothing to its input.
  model::initialise_model_folder(folder_ / "untrained", about, 1);
  for (const std::string options : {"", " --tile 64x64"}) {
    ASSERT_EQ(run("--dataset set" + options, "untrained"), 0) << said();
    EXPECT_THAT(said(), HasSubstr("the model ran at scale 1"));
    EXPECT_NEAR(psnr_of("set"), kRoughWavesPsnr, 0.002) << options;
  }
}

TEST_F(TestSets, OutputsOfEarlierReleasesAreKeptOnlyWhereTheInputIsStillDownscaled) {
  add_clip("set", "a", 64, rough_waves);
  for (const std::string model : {"oasis-tiny", "bicubic"}) {
    ASSERT_EQ(run("--dataset set", model), 0) << said();
    const auto versions = nlohmann::json::parse(read_file("out/set.json")).at("versions");
    const std::string as_in_0_3 =
        fmt::format("0.1.0\n{}\n{}\n64x64 true {}", versions.at("model").get<std::string>(),
                    file_stamp(folder_ / "set/LQ/a"), media::FrameRange().end_frame);
    media::mark_result(folder_ / "out/set/a.mkv", fmt::format("{:016x}", hash_text(as_in_0_3)));
    ASSERT_EQ(run("--dataset set", model), 0) << said();
    EXPECT_EQ(said().find("already upscaled") != std::string::npos, model == "oasis-tiny");
  }
}

TEST(PlanClipSizes, FollowsTheSetAndTheModelsScale) {
  const auto plan = [](infer::Size lq, infer::Size gt, std::int64_t scale) {
    const ClipSizes sizes = plan_clip_sizes(lq, gt, scale);
    return fmt::format("{}x{} -> {}x{}", sizes.network.width, sizes.network.height,
                       sizes.output.width, sizes.output.height);
  };
  EXPECT_EQ(plan({240, 135}, {960, 542}, 4), "240x135 -> 960x540");
  EXPECT_EQ(plan({1024, 512}, {1024, 512}, 4), "256x128 -> 1024x512");
  EXPECT_EQ(plan({1022, 513}, {1022, 513}, 4), "256x129 -> 1022x513");
  EXPECT_EQ(plan({1024, 512}, {1024, 512}, 2), "512x256 -> 1024x512");
  EXPECT_EQ(plan({1024, 512}, {1024, 512}, 1), "1024x512 -> 1024x512");
  EXPECT_EQ(plan({320, 180}, {640, 360}, 4), "320x180 -> 640x360");
  EXPECT_EQ(plan({320, 180}, {1280, 720}, 2), "320x180 -> 1280x720");
  EXPECT_EQ(plan({320, 180}, {}, 3), "320x180 -> 960x540");
}

TEST_F(TestSets, OtherScoresAreSetAsideEvenIfTheirClipsAreDeleted) {
  add_clip("set", "000", 16, quarter_waves);
  add_clip("more", "000", 16, quarter_waves);
  ASSERT_EQ(run("--dataset set more"), 0) << said();
  std::filesystem::remove_all(folder_ / "out/set");
  ASSERT_EQ(run("--dataset set more"), 0) << said();
  EXPECT_FALSE(exists(folder_ / "out/earlier-1"));
  ASSERT_EQ(shell("mkdir first && cp out/*.json out/*.csv first && rm -r out/set"), 0);
  for (int repeat = 0; repeat < 2; ++repeat) {
    ASSERT_EQ(run("--dataset set --color-fix wavelet"), 0) << said();
  }
  EXPECT_FALSE(exists(folder_ / "out/earlier-2"));
  ASSERT_EQ(run("--dataset more"), 0) << said();
  EXPECT_EQ(shell("diff -r first out/earlier-1 && grep wavelet out/earlier-2/set.json"), 0)
      << said();
}

TEST_F(TestSets, OtherScoresAreSetAsideEvenIfTheLastSummaryLacksTheirSet) {
  for (const std::string set : {"set", "more"}) {
    add_clip(set, "000", 16, quarter_waves);
    ASSERT_EQ(run("--dataset " + set), 0) << said();
  }
  ASSERT_EQ(shell("cp out/set.json out/my-report.json"), 0);
  ASSERT_EQ(run("--dataset more --color-fix wavelet"), 0) << said();
  EXPECT_FALSE(exists(folder_ / "out/set.json"));
  EXPECT_TRUE(exists(folder_ / "out/earlier-1/set.json"));
  EXPECT_TRUE(exists(folder_ / "out/my-report.json"));
}

TEST_F(TestSets, ClipsAreNamedWithoutTheFolderOfTheGroundTruth) {
  const auto add = [this](const std::string& gt, const std::string& lq) {
    make_clip(gt, kSetFrames, 64, 64, colour_waves);
    make_clip(lq, kSetFrames, 16, 16, quarter_waves);
  };
  add("vid/GT/city/a", "vid/BIx4/city/a");
  add("udm/a/truth", "udm/a/blur4");
  for (const std::string place : {"city", "wood"}) {
    add("two/" + place + "/HR/a", "two/" + place + "/LR/a");
  }
  ASSERT_EQ(run("--dataset vid udm two"), 0) << said();
  EXPECT_THAT(read_file("out/vid.csv"), HasSubstr("\ncity/a,"));
  EXPECT_THAT(read_file("out/udm.csv"), HasSubstr("\na,"));
  EXPECT_THAT(read_file("out/two.csv"), HasSubstr("\nwood/HR/a,"));

  // Release 0.14.0 stored the upscaled clip under its whole name.
  ASSERT_EQ(shell("cd out/vid && mkdir GT && mv city GT"), 0);
  ASSERT_EQ(run("--dataset vid"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("city/a: already upscaled"));
}

}  // namespace
}  // namespace oasis::eval
