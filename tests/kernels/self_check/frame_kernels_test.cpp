// Compares the emulated kernels for frames and small networks with the CPU implementation, at sizes
// and scales that the self-check leaves out.
#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <utility>

#include "emulated.h"
#include "frame_ops/color/color_steps.h"
#include "frame_ops/custom_kernels.h"
#include "frame_ops/non_finite.h"
#include "nn/conv/activated_conv.h"
#include "nn/conv/spread_pixels.h"
#include "nn/custom_kernels.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

using namespace nn;

constexpr std::pair<std::int64_t, std::int64_t> kCellSizes[] = {{1, 1}, {5, 1}, {2, 19}};
constexpr std::int64_t kScales[] = {1, 2, 3, 4, 8};

double largest_error(const at::Tensor& found, const at::Tensor& expected) {
  EXPECT_EQ(found.sizes(), expected.sizes());
  return (found.to(at::kDouble) - expected).abs().max().item<double>();
}

TEST(ColorSteps, KernelsAndCpuEqualTheOperators) {
  for (const auto& [height, width] : kCellSizes) {
    for (const std::int64_t scale : kScales) {
      SCOPED_TRACE(testing::Message() << width << "x" << height << " by " << scale);
      const at::Tensor cells = 0.2 * at::randn({width, height, 2}).permute({2, 1, 0});
      const at::Tensor pixels = 0.5 + 0.5 * at::randn({2, scale * height, scale * width});
      const at::Tensor exact_cells = cells.to(at::kDouble), exact_pixels = pixels.to(at::kDouble);
      const at::Tensor errors = cell_errors(exact_cells, exact_pixels);
      EXPECT_LT(largest_error(cell_errors(cells, pixels), errors), 1e-6);
      EXPECT_LT(largest_error(emulated(try_cell_errors, cells, pixels), errors), 1e-6);
      const at::Tensor blurred = binomial_blur(exact_cells, scale);
      EXPECT_LT(largest_error(binomial_blur(cells, scale), blurred), 1e-6);
      EXPECT_LT(largest_error(emulated(try_binomial_blur, cells, scale), blurred), 1e-6);
      for (const bool clamps : {false, true}) {
        const at::Tensor sum = add_cells(exact_cells, exact_pixels, clamps);
        EXPECT_LT(largest_error(add_cells(cells, pixels, clamps), sum), 1e-6);
        EXPECT_LT(largest_error(emulated(try_add_cells, cells, pixels, clamps), sum), 1e-6);
      }
    }
  }
}

TEST(ColorSteps, RefusePixelsThatAreNoMultipleOfTheCells) {
  EXPECT_THROW(cell_errors(at::zeros({3, 2, 2}), at::zeros({3, 4, 5})), Error);
  EXPECT_THROW(add_cells(at::zeros({3, 2, 2}), at::zeros({3, 2, 4}), true), Error);
}

TEST(ConvEpilogue, EqualsTheCpuConvolution) {
  for (const auto activation :
       {ConvActivation::prelu, ConvActivation::silu, ConvActivation::gate}) {
    for (const auto& [height, width] : kCellSizes) {
      for (const std::int64_t channels : {12, 16}) {
        const at::Tensor weight = 0.2 * at::randn({channels, 3, 3, 3});
        const at::Tensor bias = at::randn({channels}), slopes = at::randn({channels});
        const at::Tensor in = at::randn({height, width, 3});
        const at::Tensor out = at::randn({height, width, 40}).narrow(2, 8, channels);
        const at::Tensor expected = out.contiguous().clone();
        const PictureConv conv(weight, bias, slopes, at::kFloat, at::kCPU,
                               fastest_conv(at::kFloat, at::kCPU), ConvInput::picture, activation);
        conv(in, expected, expected);
        const at::Tensor sums =
            conv_same(in.permute({2, 0, 1}), weight).permute({1, 2, 0}).contiguous();
        const EpilogueOperands operands{sums, out, bias, slopes, 1, activation, out};
        ASSERT_TRUE(emulated(try_conv_epilogue, operands));
        EXPECT_LT(largest_error(out, expected), 1e-4);
      }
    }
  }
}

TEST(ConvEpilogue, LeavesOtherLayoutsToTheOperators) {
  const at::Tensor sums = at::zeros({4, 4, 8});
  const auto takes = [](const EpilogueOperands& operands) {
    return emulated(try_conv_epilogue, operands);
  };
  EXPECT_FALSE(takes({sums, at::zeros({4, 5, 8}).narrow(1, 0, 4)}));
  EXPECT_FALSE(takes({sums.transpose(0, 1), sums}));
  EXPECT_FALSE(takes({sums, sums.to(at::kHalf)}));
  EXPECT_FALSE(takes({sums, sums, at::zeros({8}, at::kHalf)}));
}

TEST(PixelShuffle, EqualsTheCpu) {
  for (const auto& [height, width] : kCellSizes) {
    for (const std::int64_t scale : kScales) {
      const at::Tensor details = at::randn({height, width, 3 * scale * scale + 1});
      for (const at::Tensor& base : {at::Tensor(), at::rand({height, width, 3}).to(at::kHalf)}) {
        const at::Tensor found = at::zeros({3, scale * height, scale * width});
        const at::Tensor expected = at::ones_like(found);
        emulated(try_pixel_shuffle, details, base, found, 2.0F, -1.0F);
        spread_pixels(details, base, expected, 2, -1);
        EXPECT_TRUE(found.equal(expected)) << width << "x" << height << " by " << scale;
      }
    }
  }
}

TEST(NonFinite, IsReplacedByTheSourceAndReported) {
  const at::Tensor source = at::rand({1, 3, 1, 2, 5}), clean = at::rand({1, 3, 1, 4, 10});
  const at::Tensor expected = clean.clone();
  expected[0][2][0][3][6] = source[0][2][0][1][3];
  const auto by_kernel = [](const at::Tensor& pixels, const at::Tensor& from,
                            const at::Tensor& intact) {
    EXPECT_TRUE(emulated(try_replace_non_finite, pixels, from, intact));
  };
  for (const auto replace : {replace_non_finite, +by_kernel}) {
    for (const double value : {std::nan(""), HUGE_VAL, -HUGE_VAL}) {
      const at::Tensor pixels = clean.clone(), intact = at::ones({1});
      replace(pixels, source, intact);
      EXPECT_EQ(intact.item<float>(), 1);
      pixels[0][2][0][3][6] = value;
      replace(pixels, source, intact);
      replace(pixels, source, intact);  // a later, clean result does not reset the flag
      EXPECT_EQ(intact.item<float>(), 0);
      EXPECT_TRUE(pixels.equal(expected));
    }
  }
}

}  // namespace
}  // namespace oasis::frame_ops
