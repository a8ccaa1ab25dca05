// kernels/stabiliser_math.h explains the steps and their constants.
#include "frame_ops/temporal/stabilise_operators.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <tuple>

#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {
namespace {

namespace math = kernels::stabiliser;

/// `[..., 3, h, w]` -> `[..., 1, h, w]`.
at::Tensor luma_of(const at::Tensor& rgb) {
  return (math::kLumaRed * rgb.narrow(-3, 0, 1))
      .add_(rgb.narrow(-3, 1, 1), math::kLumaGreen)
      .add_(rgb.narrow(-3, 2, 1), math::kLumaBlue);
}

at::Tensor interpolated_cells(const at::Tensor& cells, std::int64_t scale) {
  return at::_upsample_bilinear2d_aa(cells.unsqueeze(0),
                                     {scale * cells.size(1), scale * cells.size(2)},
                                     /*align_corners=*/false)
      .squeeze(0);
}

at::Tensor maximum_within(const at::Tensor& planes, std::int64_t reach) {
  return at::max_pool2d(planes, 2 * reach + 1, 1, reach);
}

at::Tensor mean_of_3x3(const at::Tensor& planes, std::int64_t step) {
  return at::avg_pool2d(planes, {3, 3}, {step, step}, {1, 1}, /*ceil_mode=*/false,
                        /*count_include_pad=*/false);
}

at::Tensor warped_by(const at::Tensor& motion, const at::Tensor& frame) {
  const std::int64_t scale = frame.size(2) / motion.size(2);
  const at::Tensor pixels = interpolated_cells(motion * scale, scale);
  // Converts the displaced pixel coordinates to grid_sampler's range of [-1, 1].
  const auto along = [&](std::int64_t channel, std::int64_t axis) {
    const std::int64_t size = frame.size(axis);
    const at::Tensor own = at::arange(size, frame.options()).unsqueeze(channel);
    return (pixels[channel] + own).mul_(2.0 / static_cast<double>(size > 1 ? size - 1 : 1)).sub_(1);
  };
  const at::Tensor grid = at::stack({along(0, 2), along(1, 1)}, -1).unsqueeze(0);
  return at::grid_sampler(frame.unsqueeze(0), grid, /*bicubic*/ 2, /*border*/ 1,
                          /*align_corners=*/true)
      .squeeze(0);
}

at::Tensor noise_in(const at::Tensor& difference) {
  constexpr std::int64_t step = math::kNoiseStep;
  const at::Tensor centres = difference.slice(1, 0, {}, step).slice(2, 0, {}, step);
  const at::Tensor samples = (centres - mean_of_3x3(difference, step)).abs_().amax({0});
  const std::int64_t rank = (samples.numel() - 1) / math::kQuartile + 1;
  return std::get<0>(samples.flatten().kthvalue(rank, 0))
      .mul_(math::kMedianOverQuartile)
      .clamp_max_(math::kMostNoise);
}

at::Tensor weight_of(const at::Tensor& past, const at::Tensor& source, const at::Tensor& motion,
                     const at::Tensor& noise) {
  const at::Tensor luma = luma_of(at::stack({past, source}));
  const at::Tensor contrast = (maximum_within(luma, 1) + maximum_within(-luma, 1)).amin({0});
  const at::Tensor tolerance =
      math::kEdgeTolerance * contrast + (math::kNoiseTolerance * noise + math::kLeastTolerance);
  const at::Tensor tear = (maximum_within(motion, 1) + maximum_within(-motion, 1)).amax({0});
  const at::Tensor mismatch =
      ((past - source).abs_().amax({0}, /*keepdim=*/true) + math::kTearCost * tear * contrast) /
      tolerance;
  return at::minimum(2.0 - maximum_within(mismatch, 1),
                     3.0 - maximum_within(mismatch, math::kChangeReach))
      .clamp_(0, 1)
      .mul_(math::kInertia);
}

at::Tensor detail_energy(const at::Tensor& frame, std::int64_t scale) {
  const at::Tensor luma = at::replication_pad2d(luma_of(frame), {0, 1, 0, 1});
  const at::Tensor across = luma.diff(1, 2).narrow(1, 0, frame.size(1));
  const at::Tensor down = luma.diff(1, 1).narrow(2, 0, frame.size(2));
  return mean_of_3x3(at::avg_pool2d(across.square() + down.square(), scale), 1) +
         math::kFaintEnergy;
}

/// The tensor form of `math::kept_fraction`. `blend` and `fresh` are the blended frame and the new
/// frame, average-pooled to the resolution of `source`.
at::Tensor kept_of(const at::Tensor& blend, const at::Tensor& fresh, const at::Tensor& source,
                   const at::Tensor& noise) {
  const at::Tensor excess =
      ((blend - source).square_() - (fresh - source).square_()).mean({0}, /*keepdim=*/true);
  const at::Tensor allowed = noise.square() + math::kMostDrift * math::kMostDrift;
  return (allowed / at::maximum(allowed, mean_of_3x3(excess, 1))).sqrt_();
}

}  // namespace

at::Tensor luma_pair_by_operators(const at::Tensor& first, const at::Tensor& second,
                                  std::int64_t height, std::int64_t width) {
  const at::Tensor luma = luma_of(at::stack({first, second})).mul_(255).round_().clamp_(0, 255);
  return at::replication_pad2d(luma, {0, width - first.size(2), 0, height - first.size(1)});
}

StabiliserHistory stabilise_by_operators(const StabiliserHistory& history, const at::Tensor& source,
                                         const at::Tensor& upscaled, const at::Tensor& motion) {
  const std::int64_t scale = upscaled.size(2) / source.size(2);
  const at::Tensor past = warped_by(motion, history.source);
  const at::Tensor noise = noise_in(past - source);
  const at::Tensor weight = weight_of(past, source, motion, noise);

  const at::Tensor fresh = upscaled.clamp(0, 1), slack = math::kSlack * noise;
  const std::int64_t reach = math::clamp_reach(static_cast<int>(scale));
  const at::Tensor output = warped_by(motion, history.output);
  output.clamp_(-maximum_within(-fresh, reach) - slack, maximum_within(fresh, reach) + slack);
  output.sub_(fresh).mul_(interpolated_cells(weight, scale)).add_(fresh);

  const at::Tensor lost = detail_energy(fresh, scale) / detail_energy(output, scale);
  const at::Tensor gain = lost.sqrt().mul_(math::kKeptContrast).clamp_(1.0, math::kMostContrast);
  const at::Tensor cells = at::avg_pool2d(output, scale), means = interpolated_cells(cells, scale);
  output.sub_(means).mul_(interpolated_cells(gain, scale)).add_(means);

  const at::Tensor kept = kept_of(cells, at::avg_pool2d(fresh, scale), source, noise);
  output.sub_(fresh).mul_(interpolated_cells(kept, scale)).add_(fresh).clamp_(0, 1);
  return {at::lerp(source, past, weight), output};
}

}  // namespace oasis::frame_ops
