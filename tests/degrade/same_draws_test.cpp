// A seed draws the same parameters and noise on every CPU. The digests are those of release 0.9.0
// on x86-64, and scripts/test_arm runs these tests on ARM.
#include <gtest/gtest.h>

#include <bit>
#include <cstdint>
#include <opencv2/core.hpp>
#include <variant>

#include "degrade/noise.h"
#include "degrade/plan.h"
#include "degrade/read_options.h"

namespace oasis::degrade {
namespace {

/// A hash of the exact values of a sequence of numbers.
class Digest {
 public:
  template <typename... Numbers>
  void add(Numbers... numbers) {
    for (const double number : {static_cast<double>(numbers)...}) {
      value_ = (std::rotl(value_, 23) ^ std::bit_cast<std::uint64_t>(number)) * 0x100000001B3;
    }
  }

  void add_plan(const BlurPlan& plan) {
    for (const BlurState& s : plan.frames) {
      add(plan.kernel_size, s.type, s.sigma_x, s.sigma_y, s.theta, s.effective_beta(), s.omega);
    }
  }
  void add_plan(const ResizePlan& plan) {
    for (const ResizeState& s : plan.frames) add(plan.mode, s.interpolation, s.scale);
  }
  void add_plan(const NoisePlan& plan) {
    for (const NoiseState& s : plan.frames) add(s.type, s.gray, s.sigma, s.poisson_scale);
  }
  void add_plan(const JpegPlan& plan) {
    for (const int quality : plan.quality) add(quality);
  }
  void add_plan(const VideoPlan& plan) { add(plan.codec, plan.bitrate); }
  static void add_plan(const RegisteredPlan&) { FAIL() << "a stage has only built-in operators"; }

  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 1;
};

std::uint64_t digest_of(const cv::Mat& values) {
  Digest digest;
  for (const double value : cv::Mat_<double>(values.reshape(1))) digest.add(value);
  return digest.value();
}

TEST(SameDraws, OfTheParameters) {
  const DegradationOptions options = stage_options(2);
  Digest digest;
  for (std::uint64_t uid = 0; uid < 100; ++uid) {
    const Plan plan = draw_plan(options, {7, 2, uid}, 9);
    for (const std::size_t instance : plan.order) {
      const OperatorPlan& drawn = plan.operators[instance];
      digest.add(instance, drawn.applied);
      std::visit([&](const auto& kind) { digest.add_plan(kind); }, drawn.drawn);
    }
  }
  EXPECT_EQ(digest.value(), 17887002817564469569U);
}

// With this state, a fused multiply-add would decide otherwise about number 242,801.
TEST(SameDraws, OfGaussianNoise) {
  const cv::RNG generator(0x9E3779B97F4A7C15 * 623);
  EXPECT_EQ(digest_of(normal_noise({320, 256}, 3, generator)), 9969837263982963101U);
}

TEST(SameDraws, OfPoissonNoise) {
  cv::Mat_<std::uint8_t> values(256, 256);
  for (int row = 0; row < values.rows; ++row) values.row(row).setTo(row);
  const cv::RNG generator = noise_generator(RandomSource({7, 2, 0}), 0, 0);
  EXPECT_EQ(digest_of(poisson_counts({values, 256}, PoissonConvention::unit, generator)),
            14385602664692569517U);
  EXPECT_EQ(digest_of(poisson_counts({values, 64}, PoissonConvention::byte, generator)),
            4178858573052944503U);
}

}  // namespace
}  // namespace oasis::degrade
