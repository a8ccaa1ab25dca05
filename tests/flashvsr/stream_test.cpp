#include "model/flashvsr/stream.h"

#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include <cmath>

#include "model/flashvsr/noise.h"
#include "published_folder.h"

namespace oasis::flashvsr {
namespace {

class FlashVsrStream : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { published_ = new testing::PublishedFolder; }
  static void TearDownTestSuite() { delete published_; }

  static std::unique_ptr<FlashVsr> load(const std::string& version) {
    return FlashVsr::load(published_->converted(version), {});
  }

  /// Frames `[3, h, w]` of smooth noise in steps of a byte.
  static std::vector<at::Tensor> video(std::int64_t frames, std::int64_t height = 18,
                                       std::int64_t width = 22) {
    torch::manual_seed(3);
    const at::Tensor coarse = torch::rand({frames, 3, 4, 4});
    const at::Tensor smooth = at::upsample_bilinear2d(coarse, {height, width}, true);
    return ((smooth * 255).round() / 255).unbind(0);
  }

  static std::vector<at::Tensor> run(FlashVsr& model, const std::vector<at::Tensor>& frames,
                                     const StreamOptions& options = {}) {
    Stream stream(model, options);
    std::vector<at::Tensor> results;
    const auto take = [&](const std::vector<at::Tensor>& finished) {
      results.insert(results.end(), finished.begin(), finished.end());
    };
    for (const at::Tensor& frame : frames) take(stream.push(frame));
    take(stream.end());
    return results;
  }

  static testing::PublishedFolder* published_;
};

testing::PublishedFolder* FlashVsrStream::published_ = nullptr;

TEST_F(FlashVsrStream, LosesNoFrameWhateverTheLength) {
  for (const char* version : {"v1", "plus-turbo"}) {
    const auto model = load(version);
    for (const std::int64_t count : {1, 12, 13, 14, 22}) {
      const auto frames = run(*model, video(count));
      ASSERT_EQ(frames.size(), static_cast<std::size_t>(count)) << version;
      for (const at::Tensor& frame : frames) {
        EXPECT_EQ(frame.sizes(), at::IntArrayRef({3, 72, 88}));
        EXPECT_TRUE(frame.isfinite().all().item<bool>());
      }
    }
  }
}

TEST_F(FlashVsrStream, PassesOnTheNanOfAModelBeforeIt) {
  auto frames = video(2);
  frames[1][0][3][3].fill_(NAN);
  EXPECT_TRUE(run(*load("plus-turbo"), frames)[1].isnan().any().item<bool>());
}

TEST_F(FlashVsrStream, GivesFramesAsEarlyAsItCan) {
  const auto model = load("plus-base");
  Stream stream(*model, {});
  std::vector<std::size_t> finished;
  for (const at::Tensor& frame : video(33)) finished.push_back(stream.push(frame).size());
  std::vector<std::size_t> expected(33, 0);
  expected[16] = 13;
  expected[32] = 16;
  EXPECT_EQ(finished, expected);
  EXPECT_EQ(stream.end().size(), 4U);
}

TEST_F(FlashVsrStream, ForgetsTheVideoBefore) {
  const auto model = load("plus-turbo");
  const auto once = run(*model, video(18));
  run(*model, video(20, 33, 32));
  const auto again = run(*model, video(18));
  for (std::size_t i = 0; i < once.size(); ++i) EXPECT_TRUE(again[i].equal(once[i])) << i;
}

TEST_F(FlashVsrStream, LooksNoFurtherThanFourFramesAhead) {
  const auto model = load("v1.1");
  auto frames = video(34);
  const auto before = run(*model, frames);
  frames[25] = 1 - frames[25];  // the first that the second chunk reads
  const auto after = run(*model, frames);
  for (std::size_t i = 0; i < 21; ++i) EXPECT_TRUE(after[i].equal(before[i])) << i;
  EXPECT_FALSE(after[21].equal(before[21]));
}

TEST_F(FlashVsrStream, KeepsCachesSmallWhereMemoryIsShort) {
  const auto model = load("plus-base");
  const auto frames = video(30);
  const auto usual = run(*model, frames, {1, frame_ops::ColorFix::none});
  model->keep_caches_small(true);
  const auto small = run(*model, frames, {1, frame_ops::ColorFix::none});
  EXPECT_TRUE(small[12].equal(usual[12]));  // the first chunk has no cache
  EXPECT_FALSE(small[29].equal(usual[29]));
  EXPECT_LT((small[29] - usual[29]).abs().mean().item<double>(),
            0.5 * usual[29].std().item<double>());
}

TEST_F(FlashVsrStream, TakesWholeClipsAndBfloat16) {
  const auto source = video(6);
  const auto model = load("plus-turbo");
  const at::Tensor clip = at::stack(source, 1).unsqueeze(0) * 2 - 1;
  const at::Tensor expected = at::stack(run(*model, source), 1) * 2 - 1;
  EXPECT_LT((model->upscale(clip)[0] - expected).abs().max().item<double>(), 1e-3);

  const auto half = FlashVsr::load(published_->converted("plus-turbo"), {at::kCPU, at::kBFloat16});
  const auto frames = run(*half, source);
  ASSERT_EQ(frames.size(), 6U);
  EXPECT_TRUE(at::stack(frames).isfinite().all().item<bool>());
}

TEST_F(FlashVsrStream, ColoursAreThoseOfTheSource) {
  const auto model = load("plus-base");
  const auto source = video(5, 32, 32);
  const auto off = [&](frame_ops::ColorFix fix) {
    double distance = 0;
    const auto frames = run(*model, source, {1, fix});
    for (std::size_t i = 0; i < frames.size(); ++i) {
      distance += (frames[i].mean({1, 2}) - source[i].mean({1, 2})).abs().sum().item<double>();
    }
    return distance;
  };
  const double uncorrected = off(frame_ops::ColorFix::none);
  EXPECT_LT(off(frame_ops::ColorFix::adain), 0.2 * uncorrected);
  EXPECT_LT(off(frame_ops::ColorFix::wavelet), 0.5 * uncorrected);
}

TEST_F(FlashVsrStream, RepeatedFramesBecomeOneAgain) {
  const auto model = load("plus-turbo");
  for (const std::int64_t repeats : {2, 4}) {
    EXPECT_EQ(run(*model, video(9), {repeats, std::nullopt}).size(), 9U);
  }
}

TEST(FlashVsrNoise, IsNormalAndDependsOnTheFrameAlone) {
  const at::Tensor noise = latent_noise(7, 16, 64, 64);
  EXPECT_NEAR(noise.mean().item<double>(), 0, 0.02);
  EXPECT_NEAR(noise.std().item<double>(), 1, 0.02);
  EXPECT_TRUE(latent_noise(7, 16, 64, 64).equal(noise));
  EXPECT_NEAR((noise * latent_noise(8, 16, 64, 64)).mean().item<double>(), 0, 0.02);
}

}  // namespace
}  // namespace oasis::flashvsr
