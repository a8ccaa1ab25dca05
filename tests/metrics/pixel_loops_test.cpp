// The CPU loops of the temporal metrics agree with their definitions in operators.
#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include <cmath>
#include <vector>

#include "metrics/luma_pulse.h"
#include "oasis/metrics/ewarp.h"

namespace oasis::metrics {
namespace {

TEST(PixelLoops, TheWarpingErrorEqualsThatOfOperators) {
  at::manual_seed(1);
  const at::Tensor bytes = at::randint(256, {3, 3, 67, 45}, at::kByte);
  for (const EwarpMode mode : {EwarpMode::lai, EwarpMode::clean, EwarpMode::evalcrafter}) {
    const at::Tensor noise = at::randn_like(ewarp_pictures(bytes, mode).slice(0, 1).slice(1, 1));
    for (const double shift : {1.3, -2.6, 500.0}) {
      const at::Tensor forward = shift + 0.05 * noise, backward = 0.5 * noise.flip(2) - shift;
      // A flow with a gradient selects the operators, which a GPU also uses.
      const Ewarp expected = ewarp(bytes, forward.clone().requires_grad_(), backward, mode);
      for (const at::Tensor& frames : {bytes, bytes / 255.0}) {
        const Ewarp actual = ewarp(frames, forward, backward, mode);
        EXPECT_LE((actual.occluded != expected.occluded).sum().item<int>(), 1);
        EXPECT_TRUE(at::allclose(actual.per_pair, expected.per_pair, 1e-3)) << shift;
      }
    }
    for (const float value : {NAN, INFINITY, -INFINITY}) {
      EXPECT_TRUE(std::isfinite(ewarp(bytes, noise + value, noise, mode).mean()));
    }
  }
}

TEST(PixelLoops, TheMeanLumaEqualsThatOfOperators) {
  const at::Tensor frame = at::randint(256, {3, 301, 257}, at::kByte), mask = frame[1] > 200;
  EXPECT_NEAR(mean_luma(frame), luma_of(frame).mean().item<double>(), 1e-4);
  EXPECT_NEAR(mean_luma(frame / 255.0, mask),
              luma_of(frame).masked_select(mask).mean().item<double>(), 1e-4);
}

TEST(PulseSpectrum, HasTheAmplitudeOfEachWholePeriod) {
  std::vector<double> curve;
  for (const double value : {3, 1, 4, 1, 5, 9, 2, 6, 5}) {
    curve.push_back(value);
    const std::vector<double> spectrum = pulse_spectrum(curve);
    ASSERT_EQ(spectrum.size(), curve.size() / 2 + 1);
    for (std::size_t k = 1; k < spectrum.size(); ++k) {
      const double period = static_cast<double>(curve.size()) / static_cast<double>(k);
      EXPECT_NEAR(spectrum[k], analyse_pulse(curve, {period}).amplitude[0], 1e-12);
    }
  }
}

}  // namespace
}  // namespace oasis::metrics
