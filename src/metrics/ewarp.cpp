#include "oasis/metrics/ewarp.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <limits>
#include <vector>

#include "flow/raft.h"
#include "flow/warp.h"
#include "metrics/ewarp_cpu.h"
#include "metrics/value_named.h"

namespace oasis::metrics {
namespace {

constexpr std::array kModes = {"evalcrafter", "evalcrafter_255", "lai", "clean"};

at::Tensor squared_length(const at::Tensor& flow) { return (flow * flow).sum(1); }

// Squared differences to the next pixel along `axis`, summed over both components; the last is 0.
at::Tensor squared_slope(const at::Tensor& flow, std::int64_t axis) {
  const std::int64_t size = flow.size(axis);
  at::Tensor slope = at::zeros_like(flow);
  slope.narrow(axis, 0, size - 1)
      .copy_(flow.narrow(axis, 0, size - 1) - flow.narrow(axis, 1, size - 1));
  return squared_length(slope);
}

void require_fit(const at::Tensor& pictures, const at::Tensor& forward,
                 const at::Tensor& backward) {
  if (forward.dim() == 4 && forward.sizes() == backward.sizes() && forward.size(1) == 2 &&
      forward.size(0) == pictures.size(0) && forward.size(2) == pictures.size(2) &&
      forward.size(3) == pictures.size(3)) {
    return;
  }
  throw Error(
      fmt::format("E_warp of {} pairs of {}x{} pixels needs flows of that size, not [{}] "
                  "and [{}]",
                  pictures.size(0), pictures.size(3), pictures.size(2),
                  fmt::join(forward.sizes(), ", "), fmt::join(backward.sizes(), ", ")));
}

bool is_full_size(EwarpMode mode) { return mode == EwarpMode::lai || mode == EwarpMode::clean; }

}  // namespace

EwarpMode ewarp_mode_from(const std::string& name) { return value_named<EwarpMode>(name, kModes); }

std::string name_of(EwarpMode mode) { return kModes[static_cast<std::size_t>(mode)]; }

at::Tensor ewarp_pictures(const at::Tensor& frames, EwarpMode mode) {
  const bool bytes = frames.scalar_type() == at::kByte;
  const auto as_float = [bytes](const at::Tensor& part) {
    return bytes ? part.to(at::kFloat).div_(255.0) : part.to(at::kFloat);
  };
  if (is_full_size(mode)) return as_float(frames);
  if (frames.size(2) < 2 || frames.size(3) < 2) {
    throw Error(fmt::format("E_warp (evalcrafter) needs frames of at least 2x2 pixels, not {}x{}",
                            frames.size(3), frames.size(2)));
  }
  // A CPU converts bands of rows, which stay in its cache.
  const std::int64_t rows = frames.size(2) / 2 * 2;
  std::vector<at::Tensor> bands = frames.narrow(2, 0, rows).split(frames.is_cpu() ? 32 : rows, 2);
  for (at::Tensor& band : bands) band = at::avg_pool2d(as_float(band), {2, 2}, {2, 2});
  const at::Tensor half = at::cat(bands, 2);
  return flow::pad_edges(half,
                         flow::plan_padding(half.size(2), half.size(3), flow::PadMode::sintel));
}

at::Tensor ewarp_flow_input(const at::Tensor& pictures, EwarpMode mode) {
  return pictures * (mode == EwarpMode::evalcrafter ? 2.0 / 255.0 : 2.0) - 1.0;
}

at::Tensor ewarp_occlusion(const at::Tensor& forward, const at::Tensor& backward) {
  const at::Tensor returned = flow::warp(backward, forward, flow::WarpPadding::border);
  const at::Tensor length = squared_length(forward);
  const at::Tensor inconsistent =
      squared_length(forward + returned) > 0.01 * (squared_length(returned) + length) + 0.5;
  const at::Tensor edge =
      squared_slope(forward, 3) + squared_slope(forward, 2) > 0.01 * length + 0.002;
  return inconsistent.logical_or(edge);
}

double Ewarp::mean() const {
  if (per_pair.numel() == 0) return std::numeric_limits<double>::quiet_NaN();
  return per_pair.mean().item<double>();
}

Ewarp ewarp(const at::Tensor& frames, const at::Tensor& forward, const at::Tensor& backward,
            EwarpMode mode) {
  const auto plain = [](const at::Tensor& x) { return x.is_cpu() && !x.requires_grad(); };
  const bool fused = plain(frames) && plain(forward) && plain(backward) && frames.size(1) == 3 &&
                     forward.scalar_type() == at::kFloat && backward.scalar_type() == at::kFloat;
  const bool keeps_bytes = fused && is_full_size(mode) && frames.scalar_type() == at::kByte;
  const at::Tensor pictures = keeps_bytes ? frames : ewarp_pictures(frames, mode);
  const at::Tensor target = pictures.slice(0, 0, -1);
  const at::Tensor source = pictures.slice(0, 1);
  require_fit(target, forward, backward);
  Ewarp result;
  if (fused) {
    result = ewarp_on_cpu(pictures.contiguous(), forward.contiguous(), backward.contiguous());
    if (mode == EwarpMode::lai) result.per_pair /= 3.0;
    return result;
  }
  result.occluded = ewarp_occlusion(forward, backward);
  const at::Tensor valid = result.occluded.logical_not().to(at::kDouble);
  const at::Tensor warped = flow::warp(source, forward, flow::WarpPadding::border);
  const at::Tensor difference = (warped - target).to(at::kDouble);
  const at::Tensor error = ((difference * difference).sum(1) * valid).sum({1, 2});
  // Without a valid pixel the error is 0, and so is the quotient.
  const at::Tensor count = valid.sum({1, 2}).clamp_min(1.0);
  result.per_pair = error / (mode == EwarpMode::lai ? 3.0 * count : count);
  return result;
}

}  // namespace oasis::metrics
