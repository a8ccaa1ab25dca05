#include "jobs/plan/job_plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <stdlib.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "../../infer/nearest_model.h"
#include "../../model/tiny_weights.h"
#include "catalogue/install.h"
#include "core/progress.h"
#include "jobs/doctor.h"
#include "jobs/frame_format.h"
#include "jobs/preview.h"
#include "jobs/resume/journal.h"
#include "jobs/upscale_file.h"
#include "media/image/image_io.h"
#include "support/folder_test.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

/// Runs jobs in this process, on six frames of 35x26.
class PlannedJob : public test::FolderTest {
 protected:
  void SetUp() override {
    setenv("OASIS_MODELS_DIR", (folder_ / "models").c_str(), 1);
    catalogue::allow_downloads(false);
    Progress::silence(true);
    fs::create_directories(folder_ / "all/in");
    for (int i = 0; i < 6; ++i) {
      media::Frame frame;
      frame.resize(35, 26);
      for (std::size_t value = 0; value < frame.rgb.size(); ++value) {
        const auto x = static_cast<float>(value % 35), y = static_cast<float>(value / 35 % 26);
        frame.rgb[value] =
            0.5F + 0.3F * std::sin(0.4F * (x + 0.3F * static_cast<float>(i))) * std::cos(0.3F * y);
      }
      media::write_png(folder_ / "all/in" / fmt::format("{}.png", i), frame);
    }
  }
  void TearDown() override {
    Progress::silence(false);
    catalogue::allow_downloads(true);
    unsetenv("OASIS_MODELS_DIR");
  }

  std::string model_of(std::int64_t scale) const {
    const fs::path file = folder_ / fmt::format("x{}.safetensors", scale);
    if (!fs::exists(file)) test::write_tiny_compact(file, scale);
    return file.string();
  }

  FileOptions job(const std::string& output, const std::string& model) const {
    FileOptions options;
    options.input = folder_ / "all/in";
    options.output = folder_ / output;
    options.model = parse_model_request(model);
    options.device = "cpu";
    options.precision = "fp32";
    options.threads = 1;
    if (output.ends_with(".mkv")) options.writing.codec = "ffv1";
    options.scene.part_frames = 2;
    return options;
  }

  std::vector<media::Frame> frames_of(const std::string& name) const {
    std::vector<media::Frame> frames;
    const auto reader = media::VideoReader::open(folder_ / name);
    for (media::Frame frame; reader->next(frame);) frames.push_back(frame);
    return frames;
  }

  Size size_of(const std::string& name) const {
    const media::Frame first = frames_of(name).at(0);
    return {first.width, first.height};
  }

  /// The largest difference in 8-bit code values.
  double difference(const std::string& a, const std::string& b) const {
    const auto one = frames_of(a), other = frames_of(b);
    EXPECT_EQ(one.size(), other.size());
    double most = 0;
    for (std::size_t i = 0; i < one.size(); ++i) {
      for (std::size_t value = 0; value < one[i].rgb.size(); ++value) {
        most = std::max(most, 255.0 * std::abs(one[i].rgb[value] - other.at(i).rgb.at(value)));
      }
    }
    return most;
  }

  static FileReport step(FileOptions options, VideoShard share) {
    options.resume = true;
    options.video_shard = share;
    return upscale_file(options);
  }
};

TEST_F(PlannedJob, ABatchNoticesAnotherPrecisionAndNoReuse) {
  FileOptions options = job("out", model_of(2));
  options.input = folder_ / "all";
  options.range.end_frame = 1;
  options.resume = options.writing.overwrite = true;
  const auto state = [&] { return upscale_file(options).files.at(0).state; };
  EXPECT_EQ(state(), FileResult::State::done);
  EXPECT_EQ(state(), FileResult::State::skipped);
  options.scene.reuse = false;
  EXPECT_EQ(state(), FileResult::State::done);
  EXPECT_EQ(state(), FileResult::State::skipped);
  options.precision = "bf16";
  EXPECT_EQ(state(), FileResult::State::done);
  EXPECT_EQ(state(), FileResult::State::skipped);
}

TEST_F(PlannedJob, PartsAdoptWhatThePlanChose) {
  FileOptions options = job("out.mkv", model_of(2));
  options.writing.codec.clear();
  options.precision = "bf16";
  step(options, {.plan = 1});
  options.model = DefaultModel();
  options.device.clear();
  options.precision.clear();
  const FileReport report = step(options, {.part = 1});
  EXPECT_THAT(report.model, testing::StartsWith("x2"));
  EXPECT_EQ(report.precision, "bf16");
  EXPECT_EQ(report.run.output, (Size{70, 52}));
}

TEST_F(PlannedJob, TheOutputHasTheScaleOfTheModel) {
  for (const std::int64_t scale : {1, 2, 3, 8}) {
    const Size wanted{35 * scale, 26 * scale};
    const std::string video = fmt::format("{}.mkv", scale), photo = fmt::format("{}.png", scale);
    FileOptions options = job(video, model_of(scale));
    options.range.end_frame = 2;
    upscale_file(options);
    EXPECT_EQ(size_of(video), wanted);
    options = job(photo, model_of(scale));
    options.input /= "0.png";
    upscale_file(options);
    EXPECT_EQ(size_of(photo), wanted);
  }
}

TEST_F(PlannedJob, TheDoctorTriesAWeightFile) {
  testing::internal::CaptureStdout();
  const bool good = check_installation(model_of(2), "cpu", "");
  EXPECT_THAT(testing::internal::GetCapturedStdout(), testing::HasSubstr(", licence unknown, in "));
  EXPECT_TRUE(good);
}

TEST_F(PlannedJob, ARestorerRunsBeforeAnUpscaler) {
  upscale_file(job("out.mkv", fmt::format("{}+{}", model_of(1), model_of(3))));
  EXPECT_EQ(size_of("out.mkv"), (Size{105, 78}));
  EXPECT_THROW(upscale_file(job("no.mkv", fmt::format("{}+{}", model_of(2), model_of(1)))), Error);
}

TEST_F(PlannedJob, ThePreviewShowsAModelOfAnotherScale) {
  FileOptions options = job("page.html", model_of(8));
  options.input /= "0.png";
  const std::string page = test::read_file(write_preview(options));
  const auto begin = page.find('>', page.find("id=\"data\"")) + 1;
  const auto data =
      nlohmann::json::parse(page.substr(begin, page.find("</script>", begin) - begin));
  EXPECT_EQ(data["models"].back()["name"], model_of(8));
  EXPECT_EQ(data["width"], 8 * 35);
}

TEST_F(PlannedJob, PrescalingEqualsShrinkingTheInputFirst) {
  fs::create_directory(folder_ / "small");
  int number = 0;
  for (media::Frame frame : frames_of("all/in")) {
    resize_frame(frame, {18, 13});
    media::write_png(folder_ / "small" / fmt::format("{}.png", number++), frame);
  }
  for (const std::string kind : {".mkv", ".png"}) {
    const auto run = [&](const std::string& output, const char* input, const SizeRequest& size) {
      FileOptions options = job(output + kind, model_of(2));
      options.input = kind == ".png" ? folder_ / input / "0.png" : folder_ / input;
      options.size = size;
      options.scene.stabilise = false;
      upscale_file(options);
    };
    run("shrunk", "small", {});
    run("prescaled", "all/in", {.size = Size{36, 26}, .prescale = true});
    run("resampled", "all/in", {.size = Size{36, 26}});
    EXPECT_LT(difference("prescaled" + kind, "shrunk" + kind), 3) << kind;
    EXPECT_GT(difference("resampled" + kind, "shrunk" + kind), 6) << kind;
  }
}

TEST_F(PlannedJob, APrescaledJobIsNotResumedWithoutIt) {
  FileOptions options = job("out.mkv", model_of(2));
  options.size = {.scale = 1, .prescale = true};
  step(options, {.plan = 1});
  options.size.prescale = false;
  EXPECT_THAT([&] { step(options, {.part = 1}); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("prescaling (18x13, now none)")));
}

TEST_F(PlannedJob, PartsAdoptTheRecordedTiles) {
  FileOptions options = job("out.mkv", model_of(2));
  options.size.scale = 2;
  options.reading.filter = "scale=160:96";
  options.input = test::source_dir() + "/samples/sample.mp4";
  options.range.end_frame = 1;
  FileOptions tiled = options;
  tiled.output = folder_ / "tiled.mkv";
  tiled.tile = {192, 192};
  step(options, {.plan = 1});
  step(tiled, {.plan = 1});
  // Edit the journal as if the job had been started on a GPU with less VRAM.
  const fs::path path = folder_ / "out.mkv.part.d/journal.json";
  auto journal = nlohmann::json::parse(std::ifstream(path));
  const auto smaller = Journal::read(folder_ / "tiled.mkv.part.d").settled.at("memory plan");
  ASSERT_NE(journal["settled"]["memory plan"], smaller);
  journal["settled"]["memory plan"] = smaller;
  std::ofstream(path) << journal;
  EXPECT_GT(step(options, {.part = 1}).run.tiles, 1);
}

class PlannedJobAtScale : public PlannedJob, public testing::WithParamInterface<std::int64_t> {};

TEST_P(PlannedJobAtScale, PartsGiveTheFramesOfOneRun) {
  FileOptions options = job("whole.mkv", model_of(GetParam()));
  options.scene.stabilise = false;  // With the stabiliser, a video is split only at scene cuts.
  upscale_file(options);
  options.output = folder_ / "joined.mkv";
  EXPECT_EQ(step(options, {.plan = 2}).parts, 2);
  step(options, {.part = 2});
  step(options, {.part = 1});
  step(options, {.join = true});
  EXPECT_EQ(size_of("joined.mkv"), (Size{35 * GetParam(), 26 * GetParam()}));
  EXPECT_EQ(difference("joined.mkv", "whole.mkv"), 0);
}

TEST_P(PlannedJobAtScale, AResumedJobGivesTheFramesOfOneRun) {
  FileOptions options = job("whole.mkv", model_of(GetParam()));
  upscale_file(options);
  options.output = folder_ / "resumed.mkv";
  step(options, {.plan = 1});
  step(options, {.part = 1});
  for (const char* lost : {"whole", "000002.packets", "000003.packets"}) {
    ASSERT_TRUE(fs::remove(folder_ / "resumed.mkv.part.d/part-1" / lost)) << lost;
  }
  EXPECT_EQ(step(options, {.part = 1}).run.skipped, 2);
  step(options, {.join = true});
  EXPECT_EQ(difference("resumed.mkv", "whole.mkv"), 0);
}

TEST_P(PlannedJobAtScale, TheTileIsInPixelsOfTheModelsOutput) {
  FileOptions options;
  options.tile = {96, 49};
  const infer::Models models = infer::open_models(infer::find_models(model_of(GetParam())), {});
  EXPECT_EQ(infer::UpscaleRun(models, options).scene().tiles.tile,
            GetParam() == 1 ? (Size{96, 49}) : (Size{48, 25}));
}

INSTANTIATE_TEST_SUITE_P(, PlannedJobAtScale, testing::Values(1, 2));

TEST(ModelsFrameLimit, ShortensChunksUnlessTheUserSetThem) {
  struct Limited : infer::NearestModel {
    model::ClipRules rules() const override { return {.frame_step = 4, .most_frames = 9}; }
  };
  infer::Models models;
  models.push_back(std::make_unique<Limited>());
  EXPECT_EQ(infer::UpscaleRun(models, {}).scene().chunk, 9);
  EXPECT_EQ(infer::UpscaleRun(models, {}).scene().overlap, 2);
  EXPECT_EQ(infer::UpscaleRun(models, {.keep_chunk = true}).scene().chunk, 33);
}

}  // namespace
}  // namespace oasis::jobs
