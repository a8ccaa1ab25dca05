#include "infer/source_colors.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include "nearest_model.h"
#include "oasis/infer/upscaler.h"

namespace oasis::infer {
namespace {

constexpr double kCode = 1.0 / 255;

/// Returns a frame that gets brighter towards the right and contains a dark square.
at::Tensor dark_square() {
  at::Tensor frame = torch::linspace(0.2, 0.8, 48).expand({3, 40, 48}).clone();
  frame.narrow(1, 10, 12).narrow(2, 20, 12) *= 0.3;
  return frame;
}

at::Tensor repeated(const at::Tensor& frame) {
  return torch::upsample_nearest2d(frame.unsqueeze(0), {160, 192}).squeeze(0);
}

at::Tensor averaged(const at::Tensor& result) {
  return torch::avg_pool2d(result.unsqueeze(0), {4, 4}).squeeze(0);
}

TEST(SourceColors, TakeBackAShiftOfColour) {
  const at::Tensor lq = dark_square();
  const at::Tensor shift = torch::tensor({4.0, 2.0, -3.0}).mul(kCode).view({3, 1, 1});
  const at::Tensor mended = with_source_colors(lq, repeated(lq) + shift);
  EXPECT_LT((mended - repeated(lq)).abs().max().item<double>(), 0.01 * kCode);
}

TEST(SourceColors, AreTheSameWithAnyNumberOfThreads) {
  const at::Tensor lq = dark_square(), result = torch::rand({3, 160, 192});
  const int before = at::get_num_threads();
  at::set_num_threads(1);
  const at::Tensor alone = with_source_colors(lq, result);
  at::set_num_threads(2);
  const at::Tensor together = with_source_colors(lq, result);
  at::set_num_threads(before);
  EXPECT_TRUE(together.equal(alone));
}

TEST(SourceColors, LeaveDetailAlone) {
  const at::Tensor lq = dark_square();
  // Detail finer than the source's pixels, and an edge that the network made harder.
  const at::Tensor rows = torch::arange(160).remainder(2).mul(0.1).sub(0.05).view({1, 160, 1});
  const at::Tensor result = repeated(lq) + rows;
  EXPECT_LT((with_source_colors(lq, result) - result).abs().max().item<double>(), 0.01 * kCode);
}

TEST(SourceColors, FollowSlowChangesOfTheShift) {
  const at::Tensor lq = dark_square();
  const at::Tensor shift = torch::linspace(0, 4 * kCode, 192).expand({3, 160, 192});
  const at::Tensor mended = with_source_colors(lq, repeated(lq) + shift);
  EXPECT_LT(averaged(mended).sub(lq).abs().mean().item<double>(), 0.2 * kCode);
}

}  // namespace
}  // namespace oasis::infer
