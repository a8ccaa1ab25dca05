#include "media/encode/codec_roundtrip.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <opencv2/core.hpp>
#include <string>
#include <thread>
#include <vector>

#include "oasis/core/error.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::media {
namespace {

/// A moving sum of sixteen waves, from broad to fine.
cv::Mat wave_frame(int width, int height, int t) {
  // Since sin(a + b) = sin(a) cos(b) + cos(a) sin(b), the sum is a product of two matrices.
  cv::Mat_<double> rows(height, 32), columns(32, 3 * width);
  for (int k = 1; k <= 16; ++k) {
    const double angle = 2.399963 * k, amplitude = 60 * std::pow(0.8, k - 1);
    const double frequency = 2 * M_PI * 0.004 * std::pow(1.35, k - 1);
    for (int y = 0; y < height; ++y) {
      const double phase = frequency * (y + 0.5 * t) * std::sin(angle) + k * k;
      rows(y, k - 1) = amplitude * std::sin(phase);
      rows(y, k + 15) = amplitude * std::cos(phase);
    }
    for (int i = 0; i < 3 * width; ++i) {
      const int x = i / 3, channel = i % 3;
      const double phase = frequency * (x + 1.5 * t) * std::cos(angle) + 2 * channel;
      columns(k - 1, i) = std::cos(phase);
      columns(k + 15, i) = std::sin(phase);
    }
  }
  cv::Mat image;
  cv::Mat(rows * columns).reshape(3).convertTo(image, CV_8U, 1, 128);
  return image;
}

std::vector<cv::Mat> wave_clip(int width, int height, int frames) {
  std::vector<cv::Mat> clip;
  for (int t = 0; t < frames; ++t) clip.push_back(wave_frame(width, height, t));
  return clip;
}

/// The clip of the reference figures, made once.
const std::vector<cv::Mat>& reference_clip() {
  static const std::vector<cv::Mat> clip = wave_clip(256, 128, 17);
  return clip;
}

double psnr(const std::vector<cv::Mat>& a, const std::vector<cv::Mat>& b) {
  cv::Mat left, right;
  cv::vconcat(a, left);
  cv::vconcat(b, right);
  return cv::PSNR(left, right);
}

double bias(const std::vector<cv::Mat>& a, const std::vector<cv::Mat>& b) {
  double sum = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    const cv::Scalar difference = cv::mean(b[i]) - cv::mean(a[i]);
    sum += (difference[0] + difference[1] + difference[2]) / 3;
  }
  return sum / static_cast<double>(a.size());
}

CodecRoundtripOptions coded(const std::string& encoder, std::int64_t bit_rate) {
  CodecRoundtripOptions options;
  options.encoder = encoder;
  options.bit_rate = bit_rate;
  return options;
}

std::uint64_t hash_of(const CodecRoundtripResult& result) {
  cv::Mat all;
  cv::vconcat(result.frames, all);
  return std::hash<std::string>()({all.datastart, all.dataend});
}

TEST(CodecRoundtrip, TheReferenceClipIsAsDescribed) {
  const auto& clip = reference_clip();
  const auto pixel = [&](int x, int y, std::size_t t) {
    const auto& p = clip[t].at<cv::Vec3b>(y, x);
    return std::array<int, 3>{p[0], p[1], p[2]};
  };
  EXPECT_EQ(pixel(0, 0, 0), (std::array<int, 3>{113, 128, 144}));
  EXPECT_EQ(pixel(128, 64, 0), (std::array<int, 3>{203, 147, 37}));
  EXPECT_EQ(pixel(200, 100, 5), (std::array<int, 3>{123, 148, 117}));
  EXPECT_EQ(pixel(200, 100, 8), (std::array<int, 3>{123, 179, 90}));
}

struct Figure {
  const char* encoder;
  std::int64_t bit_rate;
  double psnr;
  double bits_per_frame;
};

void PrintTo(const Figure& figure, std::ostream* stream) {
  *stream << figure.encoder << " at " << figure.bit_rate;
}

class CodecFigures : public testing::TestWithParam<Figure> {};

/// Quality and size that FFmpeg 5.1 with x264 core 164 gave elsewhere.
TEST_P(CodecFigures, AreThoseOfTheReference) {
  const Figure& expected = GetParam();
  const auto result = codec_roundtrip(reference_clip(), coded(expected.encoder, expected.bit_rate));
  ASSERT_EQ(result.frames.size(), 17U);
  EXPECT_NEAR(psnr(reference_clip(), result.frames), expected.psnr, 0.3);
  EXPECT_NEAR(static_cast<double>(result.bits) / 17 / expected.bits_per_frame, 1, 0.1);
}

INSTANTIATE_TEST_SUITE_P(
    Rates, CodecFigures,
    testing::Values(Figure{"libx264", 10000, 34.00, 7900}, Figure{"libx264", 30000, 34.78, 24900},
                    Figure{"libx264", 100000, 35.13, 58000}, Figure{"mpeg4", 10000, 33.06, 14400},
                    Figure{"mpeg4", 30000, 33.54, 16900}, Figure{"mpeg4", 100000, 33.54, 16900}));

TEST(CodecRoundtrip, DarkensUnlessToldNotTo) {
  const auto clip = wave_clip(160, 96, 4);
  auto options = coded("libx264", 20'000'000);
  const auto plain = codec_roundtrip(clip, options);
#if defined(__aarch64__)
  constexpr double darkening = -1.42;  // swscale rounds differently there.
#else
  constexpr double darkening = -1.17;
#endif
  EXPECT_NEAR(bias(clip, plain.frames), darkening, 0.25);
  options.unbiased = true;
  const auto unbiased = codec_roundtrip(clip, options);
  EXPECT_NEAR(bias(clip, unbiased.frames), 0, 0.1);
  EXPECT_GT(psnr(clip, unbiased.frames), psnr(clip, plain.frames));
}

TEST(CodecRoundtrip, KeepsNumberAndSizeOfFrames) {
  for (const char* encoder : {"libx264", "mpeg4"}) {
    for (const int frames : {1, 2, 17, 27}) {
      for (const auto& [width, height] :
           {std::pair{2, 2}, std::pair{10, 10}, std::pair{1, 1}, std::pair{33, 17}}) {
        const auto clip = wave_clip(width, height, frames);
        const auto result = codec_roundtrip(clip, coded(encoder, 50000));
        ASSERT_EQ(result.frames.size(), clip.size());
        for (const cv::Mat& frame : result.frames) {
          EXPECT_EQ(frame.size(), cv::Size(width, height));
        }
      }
    }
    const auto odd = wave_clip(240, 135, 3);
    EXPECT_GT(psnr(odd, codec_roundtrip(odd, coded(encoder, 100000)).frames), 28) << encoder;
  }
}

TEST(CodecRoundtrip, DeliversFramesInOrder) {
  // Each frame is brighter than the one before, in a way that B-frames would show.
  std::vector<cv::Mat> clip;
  for (int t = 0; t < 20; ++t) {
    clip.push_back(wave_frame(64, 48, t) / 4 + cv::Scalar::all(8 * t));
  }
  for (const char* encoder : {"libx264", "mpeg4"}) {
    const auto result = codec_roundtrip(clip, coded(encoder, 100000));
    for (std::size_t t = 0; t < clip.size(); ++t) {
      EXPECT_NEAR(bias({clip[t]}, {result.frames[t]}), 0, 3) << encoder << " frame " << t;
    }
  }
}

TEST(CodecRoundtrip, ScalesToTheFirstFrame) {
  std::vector<cv::Mat> clip;
  for (const auto& [width, height] : {std::pair{64, 48}, std::pair{96, 80}, std::pair{40, 30},
                                      std::pair{51, 47}, std::pair{64, 48}}) {
    clip.emplace_back(height, width, CV_8UC3, cv::Scalar::all(120));
  }
  for (const char* encoder : {"libx264", "mpeg4"}) {
    const auto result = codec_roundtrip(clip, coded(encoder, 50000));
    ASSERT_EQ(result.frames.size(), clip.size());
    for (const cv::Mat& frame : result.frames) {
      ASSERT_EQ(frame.size(), cv::Size(64, 48));
      ASSERT_LE(cv::norm(frame, clip.front(), cv::NORM_INF), 2);
    }
  }
}

TEST(CodecRoundtrip, RepeatsItselfInEveryThread) {
  const auto clip = wave_clip(240, 120, 6);
  for (const char* encoder : {"libx264", "mpeg4"}) {
    const auto options = coded(encoder, 20000);
    const std::uint64_t expected = hash_of(codec_roundtrip(clip, options));
    std::array<std::uint64_t, 3> found{};
    std::vector<std::thread> threads;
    for (auto& hash : found) {
      threads.emplace_back([&] { hash = hash_of(codec_roundtrip(clip, options)); });
    }
    for (auto& thread : threads) thread.join();
    for (const std::uint64_t hash : found) EXPECT_EQ(hash, expected) << encoder;
  }
}

/// The test below compares the hashes that this one prints.
TEST(CodecRoundtrip, PrintsAHash) {
  const auto clip = wave_clip(240, 120, 6);
  const auto result = codec_roundtrip(clip, coded("libx264", 20000));
  ASSERT_EQ(result.frames.size(), clip.size());
  EXPECT_GT(psnr(clip, result.frames), 20);
  EXPECT_NE(hash_of(result), hash_of(codec_roundtrip(clip, coded("libx264", 200000))))
      << "the hash must depend on the result";
  fmt::print("hash {:016x}\n", hash_of(result));
}

/// The heap's former contents must not matter.
TEST(CodecRoundtrip, RepeatsItselfInEveryProcess) {
  const auto hash = hash_of(codec_roundtrip(wave_clip(240, 120, 6), coded("libx264", 20000)));
  for (const int fill : {17, 255}) {
    const std::string command = fmt::format(
        "env -u GTEST_TOTAL_SHARDS -u GTEST_SHARD_INDEX MALLOC_PERTURB_={} '{}/media_test' "
        "--gtest_filter=CodecRoundtrip.PrintsAHash",
        fill, test::bin_dir());
    const auto [status, output] = test::run_shell(command);
    ASSERT_EQ(status, 0) << output;
    EXPECT_NE(output.find(fmt::format("hash {:016x}", hash)), std::string::npos) << output;
  }
}

TEST(CodecRoundtrip, RefusesWhatCannotBeCoded) {
  const auto clip = wave_clip(16, 16, 1);
  const auto code_of = [&](const std::vector<cv::Mat>& frames, CodecRoundtripOptions options) {
    try {
      codec_roundtrip(frames, options);
    } catch (const Error& error) {
      return error.code();
    }
    return ExitCode::done;
  };
  EXPECT_EQ(code_of(clip, coded("h261", 1000)), ExitCode::usage);
  EXPECT_EQ(code_of(clip, coded("libx264", 0)), ExitCode::usage);
  auto options = coded("libx264", 1000);
  options.frames_per_second = 0;
  EXPECT_EQ(code_of(clip, options), ExitCode::usage);
  EXPECT_EQ(code_of({}, coded("libx264", 1000)), ExitCode::failed);
}

}  // namespace
}  // namespace oasis::media
