// The kernels of the VAE's layers, which work on rows of few channels.
#include <gtest/gtest.h>

#include "element_array.h"
#include "kernels/biased_residual.cu"
#include "kernels/norm_silu.cu"

namespace oasis::kernels::narrow_rows_test {
namespace {

/// Published widths, one below and above what a lane holds, and the widest; rows that fill their
/// last block and rows that do not.
constexpr std::pair<std::size_t, std::size_t> kShapes[] = {
    {1, 8}, {128, 24}, {129, 32}, {65, 96}, {33, 192}, {9, 384}, {5, 768}};

struct Problem {
  std::size_t rows;
  std::size_t channels;
  ElementArray x;
  ElementArray y;
  ElementArray bias;
  ElementArray gain;

  Problem(std::size_t row_count, std::size_t channel_count, Element element)
      : rows(row_count),
        channels(channel_count),
        x(element, rows * channels),
        y(element, rows * channels),
        bias(element, channels),
        gain(element, channels) {
    x.fill_normal(1, 0.3, 2.0);
    y.fill_normal(2);
    bias.fill_normal(3);
    gain.fill_normal(4, 1.0, 0.3);
  }

  ElementArray activated(const void* added) const {
    ElementArray out(x.element(), x.size());
    norm_silu(x.element(), x.data(), added, gain.data(), static_cast<std::int64_t>(rows),
              static_cast<int>(channels), out.data(), nullptr);
    finish();
    return out;
  }

  ElementArray sum() const {
    ElementArray out = x;
    biased_residual(x.element(), out.data(), bias.data(), y.data(), static_cast<std::int64_t>(rows),
                    static_cast<int>(channels), nullptr);
    finish();
    return out;
  }
};

void expect_norm(const Problem& p, const ElementArray& out, bool biased) {
  for (std::size_t r = 0; r < p.rows; ++r) {
    const auto value = [&](std::size_t c) {
      return p.x.get(r * p.channels + c) + (biased ? p.bias.get(c) : 0.0);
    };
    double squares = 0.0;
    for (std::size_t c = 0; c < p.channels; ++c) squares += value(c) * value(c);
    const double scale =
        std::sqrt(static_cast<double>(p.channels)) / std::max(std::sqrt(squares), 1e-12);
    for (std::size_t c = 0; c < p.channels; ++c) {
      const double normed = value(c) * scale * p.gain.get(c);
      const double expected = normed / (1.0 + std::exp(-normed));
      ASSERT_NEAR(out.get(r * p.channels + c), expected,
                  tolerance_of(out.element()) * std::fabs(expected) + 1e-6)
          << p.rows << " x " << p.channels << ", " << name_of(out.element());
    }
  }
}

TEST(NormSilu, EqualsTheDefinitionOverShapesAndTypes) {
  for (const auto& [rows, channels] : kShapes) {
    for (const auto element : kElements) {
      const Problem problem(rows, channels, element);
      expect_norm(problem, problem.activated(nullptr), false);
      expect_norm(problem, problem.activated(problem.bias.data()), true);
    }
  }
}

TEST(NormSilu, ZerosStayZeros) {
  Problem problem(3, 96, Element::bf16);
  for (std::size_t i = 0; i < problem.x.size(); ++i) problem.x.set(i, 0.0);
  const auto out = problem.activated(nullptr);
  for (std::size_t i = 0; i < out.size(); ++i) ASSERT_EQ(out.get(i), 0.0);
}

TEST(NormSilu, SameBitsInEveryOrder) {
  const Problem problem(70, 96, Element::f32);
  EXPECT_TRUE(same_in_every_order([&] { return problem.activated(problem.bias.data()); }));
}

TEST(NormSilu, RefusesRowsThatItCannotLoadByChunks) {
  EXPECT_THROW(Problem(2, 12, Element::f32).activated(nullptr), std::runtime_error);
  EXPECT_THROW(Problem(2, 776, Element::f32).activated(nullptr), std::runtime_error);
  const Problem problem(2, 16, Element::bf16);
  EXPECT_THROW(problem.activated(static_cast<const char*>(problem.bias.data()) + 2),
               std::runtime_error);
}

TEST(BiasedResidual, AddsBothAndRoundsOnce) {
  for (const auto& [rows, channels] : kShapes) {
    for (const auto element : kElements) {
      const Problem p(rows, channels, element);
      const auto out = p.sum();
      for (std::size_t i = 0; i < out.size(); ++i) {
        const double expected = p.x.get(i) + p.bias.get(i % channels) + p.y.get(i);
        ASSERT_NEAR(out.get(i), expected, tolerance_of(element) * std::fabs(expected) + 1e-6)
            << rows << " x " << channels << ", " << name_of(element);
      }
    }
  }
}

}  // namespace
}  // namespace oasis::kernels::narrow_rows_test
