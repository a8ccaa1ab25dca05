#include <ATen/Functions.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <vector>

#include "degrade/frames.h"
#include "frame_tensor.h"
#include "infer/output_frame.h"
#include "model/bicubic_x4.h"
#include "registry.h"

namespace oasis::golden {
namespace {

/// x `[N, 3, H, W]`, by the function of this project that resizes as `F.interpolate` does.
at::Tensor resize_like_torch(const at::Tensor& x, const nlohmann::json& config) {
  const auto size = config.at("size").get<std::vector<int>>();
  const bool cubic = config.at("mode") == "bicubic";
  if (config.at("antialias").get<bool>()) {
    EXPECT_TRUE(cubic);
    return infer::resize_frames(x, {size[1], size[0]});
  }
  if (cubic && size[0] == 4 * x.size(2) && size[1] == 4 * x.size(3)) {
    return model::bicubic_x4(x.unsqueeze(2)).squeeze(2);
  }
  const auto method = cubic ? degrade::Interpolation::cubic : degrade::Interpolation::linear;
  std::vector<at::Tensor> frames;
  for (const at::Tensor& frame : x.unbind()) {
    const cv::Mat pixels = to_mat(frame.permute({1, 2, 0}).contiguous());
    frames.push_back(
        to_tensor(degrade::resize(pixels, {size[1], size[0]}, method)).permute({2, 0, 1}));
  }
  return at::stack(frames);
}

/// MATLAB's `imresize` has the kernel of `resize_frames`, but mirrors the borders. `scale` is a
/// power of two from 1/4.
at::Tensor resize_like_matlab(const at::Tensor& x, double scale) {
  constexpr std::int64_t margin = 12;
  const auto scaled = [scale](std::int64_t length) {
    return static_cast<int>(std::ceil(static_cast<double>(length) * scale));
  };
  at::Tensor padded = x;
  for (const std::int64_t axis : {2, 3}) {
    const std::int64_t length = x.size(axis), rounded = (length + 3) / 4 * 4;
    const at::Tensor place = at::arange(-margin, rounded + margin, at::kLong).remainder(2 * length);
    padded = padded.index_select(axis, at::minimum(place, 2 * length - 1 - place));
  }
  return infer::resize_frames(padded, {scaled(padded.size(3)), scaled(padded.size(2))})
      .narrow(2, scaled(margin), scaled(x.size(2)))
      .narrow(3, scaled(margin), scaled(x.size(3)));
}

void check_resizers(const Fixture& fixture) {
  const auto& config = fixture.config();
  const at::Tensor x = fixture.input("x");
  if (config.at("method") == "torch") {
    fixture.expect_close("y", resize_like_torch(x, config));
    return;
  }
  if (!config.at("antialias").get<bool>()) GTEST_SKIP() << "OASIS has no such resizer";
  fixture.expect_close("y", resize_like_matlab(x, config.at("scale").get<double>()));
}

const AreaRegistration resize_registration("resize", &check_resizers);

}  // namespace
}  // namespace oasis::golden
