#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <array>
#include <cmath>

#include "infer/hdr_look.h"
#include "infer/hdr_to_sdr.h"
#include "nearest_model.h"
#include "noise_video.h"

namespace oasis::infer {
namespace {

constexpr int kHlgCode = 18, kPqCode = 16, kBt2020 = 9;

media::ColorInfo hdr(int transfer, int primaries = kBt2020) {
  return {.matrix = primaries, .primaries = primaries, .transfer = transfer};
}

/// Returns a `[3, 1, 1]` image.
at::Tensor pixel(double red, double green, double blue) {
  return torch::tensor({red, green, blue}, at::kFloat).view({3, 1, 1});
}

float largest(const at::Tensor& values) { return values.abs().max().item<float>(); }

TEST(HdrLook, IsUndoneWithinAQuarterOfATenBitCode) {
  torch::manual_seed(3);
  at::Tensor signal = torch::rand({3, 300, 300});
  signal.select(0, 1).slice(0, 0, 100).zero_();
  signal.select(0, 2).slice(0, 50, 150).fill_(1);
  signal.slice(1, 200, 230) = torch::linspace(0, 1, 300);  // greys
  for (const int transfer : {kHlgCode, kPqCode}) {
    for (const int primaries : {1, kBt2020, 12}) {
      const media::ColorInfo color = hdr(transfer, primaries);
      const at::Tensor seen = to_ordinary(signal, color);
      EXPECT_GE(seen.min().item<float>(), 0);
      EXPECT_LE(seen.max().item<float>(), 1 + 1e-6F);
      EXPECT_LT(largest(from_ordinary(seen, color) - signal), 0.25 / 1023)
          << transfer << " " << primaries;
    }
  }
}

TEST(HdrLook, ShowsReferenceWhiteAlike) {
  for (const auto& [transfer, white] : {std::pair{kHlgCode, 0.75}, std::pair{kPqCode, 0.58069}}) {
    const at::Tensor seen = to_ordinary(pixel(white, white, white), hdr(transfer));
    EXPECT_LT(largest(seen - 0.75), 0.02);
  }
}

/// The HLG OETF: returns the signal for linear scene light.
double hlg_code(double light) {
  return light <= 1.0 / 12 ? std::sqrt(3 * light)
                           : 0.17883277 * std::log(12 * light - 0.28466892) + 0.55991073;
}

/// Natural colours such as skin, sky and foliage (given in linear BT.709) must look as saturated
/// when they come from BT.2020 HLG as they would in BT.709.
TEST(HdrLook, OrdinaryThingsAreNotPale) {
  const std::array<std::array<double, 3>, 6> things = {{{0.171, 0.084, 0.058},
                                                        {0.539, 0.305, 0.223},
                                                        {0.122, 0.195, 0.337},
                                                        {0.095, 0.150, 0.056},
                                                        {0.672, 0.209, 0.025},
                                                        {0.429, 0.037, 0.044}}};
  const auto colourfulness = [](const at::Tensor& seen) {
    return 1 - (seen.min() / seen.max()).item<double>();
  };
  double as_stored = 0, shown = 0, wanted = 0;
  for (const auto& [red, green, blue] : things) {
    const auto code = [](double light) { return hlg_code(0.265 * light); };
    const at::Tensor wide = pixel(code(0.6274 * red + 0.3293 * green + 0.0433 * blue),
                                  code(0.0691 * red + 0.9195 * green + 0.0114 * blue),
                                  code(0.0164 * red + 0.0880 * green + 0.8956 * blue));
    as_stored += colourfulness(wide);
    shown += colourfulness(to_ordinary(wide, hdr(kHlgCode)));
    wanted += colourfulness(pixel(code(red), code(green), code(blue)));
  }
  EXPECT_LT(as_stored / wanted, 0.85);
  EXPECT_NEAR(shown / wanted, 1, 0.05);
}

/// Includes levels above white and colours outside the RGB cube.
TEST(HdrUpscaling, ReturnsEveryColour) {
  for (const int transfer : {kHlgCode, kPqCode}) {
    for (const auto& [red, green, blue] :
         {std::array{1.09F, 1.08F, 1.02F}, std::array{1.3F, -0.2F, 0.1F},
          std::array{0.5F, 0.02F, 0.0F}, std::array{-0.05F, -0.05F, -0.06F}}) {
      auto video = noise_video(2, 16, 16);
      for (media::Frame& frame : video) {
        std::fill_n(frame.plane(0), frame.plane_size(), red);
        std::fill_n(frame.plane(1), frame.plane_size(), green);
        std::fill_n(frame.plane(2), frame.plane_size(), blue);
      }
      UpscaleSettings settings;
      settings.color = hdr(transfer);
      settings.source_colors = true;
      NearestModel model;
      for (const media::Frame& frame :
           upscale_video(model, video, settings_of(5, 2, {16, 16}), nullptr, settings)) {
        EXPECT_NEAR(frame.plane(0)[99], red, 0.25 / 1023);
        EXPECT_NEAR(frame.plane(1)[99], green, 0.25 / 1023);
        EXPECT_NEAR(frame.plane(2)[99], blue, 0.25 / 1023);
      }
    }
  }
}

TEST(HdrToSdr, ShowsGreysAsHlgDoes) {
  // Each row has the PQ code of 10, 100, 203 or 1000 cd/m2, the HLG code of the same luminance on a
  // 1000 cd/m2 display, and that HLG code after BT.2390 tone mapping from a 4000 cd/m2 master.
  const std::array<std::array<double, 3>, 4> points = {{{0.29970, 0.2542, 0.2542},
                                                        {0.50808, 0.6296, 0.6296},
                                                        {0.58069, 0.7499, 0.7499},
                                                        {0.75183, 1.0000, 0.9686}}};
  media::ColorInfo bright = hdr(kPqCode);
  bright.mastering.emplace().max_luminance = 4000 * 10000;
  for (const auto& [signal, plain, graded_at_4000] : points) {
    const at::Tensor grey = pixel(signal, signal, signal);
    EXPECT_LT(largest(to_sdr(grey, hdr(kPqCode)) - plain), 1e-3) << signal;
    EXPECT_LT(largest(to_sdr(grey, bright) - graded_at_4000), 1e-3) << signal;
  }
  for (const double code : {0.0, 0.2, 0.5, 0.75, 1.0}) {
    EXPECT_LT(largest(to_sdr(pixel(code, code, code), hdr(kHlgCode)) - code), 1e-3) << code;
  }
}

TEST(HdrToSdr, RedStaysRed) {
  for (const int transfer : {kHlgCode, kPqCode}) {
    const at::Tensor sdr = to_sdr(pixel(0.6, 0, 0), hdr(transfer)).flatten();
    EXPECT_GT(sdr[0].item<float>(), 0.7F);
    EXPECT_LT(sdr.slice(0, 1).max().item<float>(), 0.02F);
  }
}

}  // namespace
}  // namespace oasis::infer
