// The kernels of the VAE's layers, which work on rows of few channels.
#include <gtest/gtest.h>

#include "element_array.h"
#include "kernels/biased_interleave.cu"
#include "kernels/biased_residual.cu"
#include "kernels/norm_silu.cu"
#include "kernels/temporal_winograd.cu"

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

TEST(BiasedInterleave, MovesTheFourPhasesOfAPixelToItsCorners) {
  for (const auto& [cols, channels] : kShapes) {
    const Problem p(2 * (cols + 1) * 4, channels, Element::bf16);
    ElementArray bias(Element::bf16, 4 * channels), out(Element::bf16, 4 * cols * channels);
    bias.fill_normal(5);
    biased_interleave(Element::bf16, p.x.data(), bias.data(),
                      {false, 1, 1, static_cast<std::int64_t>(cols), static_cast<int>(channels)},
                      out.data(), nullptr);
    finish();
    for (std::size_t i = 0; i < out.size(); ++i) {
      const std::size_t c = i % channels, pixel = i / channels;
      const std::size_t a = pixel / (2 * cols), x = pixel / 2 % cols, b = pixel % 2;
      const std::size_t channel = (2 * a + b) * channels + c;
      const double expected =
          p.x.get((a * (cols + 1) + x + b) * 4 * channels + channel) + bias.get(channel);
      ASSERT_NEAR(out.get(i), expected, tolerance_of(Element::bf16) * std::fabs(expected))
          << cols << " x " << channels;
    }
  }
}

// The self-check compares all three transforms with their definitions, but at one width.
TEST(WinogradInput, NormalisesEachPixelAtEveryWidth) {
  for (const auto& [pixels, channels] : kShapes) {
    const Problem p(kWinogradFrames * pixels, channels, Element::bf16);
    const std::size_t size = pixels * channels;
    ElementArray all_planes(Element::f16, kWinogradPlanes * size);
    WinogradPlanes planes{{}, static_cast<std::int64_t>(pixels), static_cast<int>(channels)};
    for (std::size_t i = 0; i < kWinogradPlanes; ++i) planes.plane[i] = all_planes.at(i * size);
    Problem last_two(2 * pixels, channels, Element::bf16);
    for (std::size_t i = 0; i < 2 * size; ++i) last_two.x.set(i, p.x.get(2 * size + i));
    ElementArray context = last_two.y;
    winograd_input(Element::bf16, p.x.data(), p.gain.data(), context.data(), planes, nullptr);
    finish();
    expect_norm(last_two, context, false);
  }
}

}  // namespace
}  // namespace oasis::kernels::narrow_rows_test
