// Tests the automatic choice among the catalogue's models. A local server serves miniatures of
// them.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "../catalogue/http_server.h"
#include "../model/tiny_weights.h"
#include "catalogue/install.h"
#include "core/files/file_hash.h"
#include "jobs/model_choice/model_choice.h"
#include "jobs/upscale_file.h"
#include "media/image/image_io.h"
#include "support/folder_test.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class PublishedChoice : public test::FolderTest {
 protected:
  static constexpr std::int64_t kLongVideo = 1'000'000'000;
  static constexpr const char* kSpan = "2xNomosUni_span_multijpg";
  static constexpr const char* kGeneral = "realesr-general-x4v3";

  void SetUp() override {
    unsetenv("OASIS_DOWNLOADS_DIR");
    setenv("OASIS_MODELS_DIR", (folder_ / "models").c_str(), 1);
    setenv("XDG_CONFIG_HOME", (folder_ / "config").c_str(), 1);
    setenv("XDG_CACHE_HOME", (folder_ / "cache").c_str(), 1);
    catalogue::allow_downloads(true);
    for (const char* folder : {"config/oasis", "served", "in"}) {
      fs::create_directories(folder_ / folder);
    }
    std::ofstream list(folder_ / "config/oasis/catalogue.yaml");
    list << "models:\n";
    publish(list, "realesrgan-x4plus", 4);
    publish(list, "realesr-animevideov3", 4);
    publish(list, kGeneral, 4, "    weak_denoise: realesr-general-wdn-x4v3\n");
    publish(list, "realesr-general-wdn-x4v3", 4);
    publish(list, "realesrgan-x2plus", 2);
    publish(list, kSpan, 2);
    frame_.resize(40, 36);
    std::fill(frame_.rgb.begin(), frame_.rgb.end(), 0.5F);
    for (const char* file : {"in/1.png", "in/2.png"}) media::write_png(folder_ / file, frame_);
  }
  void TearDown() override {
    for (const char* name : {"OASIS_MODELS_DIR", "XDG_CONFIG_HOME", "XDG_CACHE_HOME"}) {
      unsetenv(name);
    }
  }

  void publish(std::ostream& list, const std::string& name, int scale, const char* more = "") {
    const std::string file = name + ".safetensors";
    const fs::path path = test::write_tiny_compact(folder_ / "served" / file, scale, ++seed_);
    list << fmt::format(
        "  {}:\n    summary: small\n    author: nobody\n    licence: none\n    scale: {}\n{}"
        "    convert: realesrgan\n    files:\n"
        "      - {{name: {}, size: {}, sha256: \"{}\", from: \"{}\"}}\n",
        name, scale, more, file, fs::file_size(path), file_hash(path).substr(7),
        server_.address(file));
  }

  catalogue::Reply answer(const catalogue::Request& request) const {
    const std::size_t begin = request.head.find('/') + 1;
    const fs::path file =
        folder_ / "served" / request.head.substr(begin, request.head.find(' ', begin) - begin);
    if (!fs::is_regular_file(file)) return catalogue::status_reply("404 Not Found");
    return catalogue::good_reply(read_file(file), request);
  }

  ModelChoice choice(std::int64_t frames, std::optional<Size> output = {},
                     std::optional<double> within = {}) const {
    FileOptions options;
    options.model = AutomaticModel();
    options.within = within;
    return select_model(
        options, {{}, {frame_.width, frame_.height}, output, frames, [&] { return frame_; }});
  }

  FileOptions job(const std::string& output) const {
    FileOptions options;
    options.input = folder_ / "in";
    options.output = folder_ / output;
    options.device = "cpu";
    options.threads = 1;
    options.photos = false;
    return options;
  }

  int seed_ = 0;
  media::Frame frame_;
  catalogue::HttpServer server_{[this](const auto& request) { return answer(request); }};
};

TEST_F(PublishedChoice, TheFastModelIsGeneralAndNamesTheOneForAnimation) {
  const ModelChoice fast = choice(kLongVideo);
  EXPECT_EQ(fast.name, kGeneral);
  EXPECT_THAT(fast.other, HasSubstr("--model realesr-animevideov3"));
  for (const catalogue::Request& request : server_.requests()) {
    EXPECT_THAT(request.head, testing::Not(HasSubstr("anime")));
  }
  EXPECT_EQ(choice(5).name, "realesrgan-x4plus");
}

TEST_F(PublishedChoice, X2ModelsAreChosenUpToTwiceTheSize) {
  EXPECT_EQ(choice(5, Size{80, 72}).name, "realesrgan-x2plus");
  EXPECT_EQ(choice(kLongVideo, Size{80, 72}).name, kSpan);
  EXPECT_EQ(choice(kLongVideo, Size{40, 36}).name, kSpan);
  EXPECT_EQ(choice(kLongVideo, Size{82, 72}).name, kGeneral);
}

TEST_F(PublishedChoice, AnInstalledX4ModelStandsInForX2OnesThatAreMissing) {
  EXPECT_EQ(choice(0).name, kGeneral);
  fs::remove_all(folder_ / "served");
  EXPECT_EQ(choice(kLongVideo, Size{80, 72}).name, kGeneral);
}

TEST_F(PublishedChoice, ABatchChoosesForEachScale) {
  frame_.resize(20, 18);
  media::write_png(folder_ / "in/2.png", frame_);
  FileOptions options = job("out");
  options.model = AutomaticModel();
  options.photos = true;
  options.size.fit = Size{80, 72};
  testing::internal::CaptureStderr();
  upscale_file(options);
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_THAT(said, HasSubstr("model: realesrgan-x2plus"));
  EXPECT_THAT(said, HasSubstr("model: realesrgan-x4plus"));
}

TEST_F(PublishedChoice, AJobKeepsTheModelThatItBeganWith) {
  FileOptions options = job("out.mkv");
  options.size.scale = 2;
  options.resume = true;
  options.video_shard.plan = 1;
  options.model = "realesr-animevideov3";  // the automatic choice of earlier releases
  upscale_file(options);
  options.model = DefaultModel();
  options.video_shard = {.part = 1};
  EXPECT_THAT(upscale_file(options).model, HasSubstr("realesr-animevideov3"));
}

TEST_F(PublishedChoice, DenoiseSelectsAndBlendsTheGeneralModel) {
  std::vector<std::vector<float>> results;
  for (const double strength : {0.0, 0.5, 1.0}) {
    FileOptions options = job(fmt::format("{}/", results.size()));
    options.denoise = strength;
    options.scene.color_fix = "none";
    EXPECT_THAT(upscale_file(options).model, HasSubstr("realesr-general"));
    media::Frame frame;
    ASSERT_TRUE(media::VideoReader::open(options.output)->next(frame));
    EXPECT_EQ(std::count(results.begin(), results.end(), frame.rgb), 0) << strength;
    results.push_back(frame.rgb);
  }
  FileOptions other = job("other.mkv");
  other.model = "bicubic";
  other.denoise = 0.5;
  EXPECT_THROW(upscale_file(other), Error);
}

TEST_F(PublishedChoice, ATimeThatCannotBeMetIsReportedAtTheStart) {
  const auto said = [&](std::int64_t frames) {
    testing::internal::CaptureStderr();
    choice(frames, {}, 3600);
    return testing::internal::GetCapturedStderr();
  };
  EXPECT_THAT(said(kLongVideo), HasSubstr("--within: 1:00:00 cannot be met"));
  EXPECT_THAT(said(5), testing::Not(HasSubstr("--within")));
}

}  // namespace
}  // namespace oasis::jobs
