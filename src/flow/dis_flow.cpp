#include "flow/dis_flow.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include "core/luma.h"
#include "flow/dis_search.h"
#include "oasis/core/error.h"

namespace oasis::flow {
namespace {

constexpr std::int64_t kLeastSide = 12;  // OpenCV's medium preset fails below

}  // namespace

at::Tensor dis_luma(const at::Tensor& frames) {
  const at::Tensor rgb = frames.detach().to(at::kFloat);
  const at::Tensor luma = bt601_luma(rgb, -3);
  return ((luma + 1.0) * 127.5).round().clamp(0, 255);
}

ClipFlows dis_flows(const at::Tensor& luma) {
  if (luma.size(-1) < kLeastSide || luma.size(-2) < kLeastSide) {
    throw Error(ExitCode::usage, fmt::format("DIS flow needs frames of at least {0}x{0} pixels; "
                                             "these have {1}x{2}",
                                             kLeastSide, luma.size(-1), luma.size(-2)));
  }
  if (luma.dim() == 3) {
    const ClipFlows flows = dis_flows(luma.unsqueeze(0));
    return {flows.forward.squeeze(0), flows.backward.squeeze(0)};
  }
  const std::int64_t clips = luma.size(0), pairs = luma.size(1) - 1;
  const at::Tensor first = luma.narrow(1, 0, pairs).flatten(0, 1).unsqueeze(1);
  const at::Tensor second = luma.narrow(1, 1, pairs).flatten(0, 1).unsqueeze(1);
  const at::Tensor flows = dis_search(at::cat({first, second}), at::cat({second, first}));
  return {flows.narrow(0, 0, clips * pairs).unflatten(0, {clips, pairs}),
          flows.narrow(0, clips * pairs, clips * pairs).unflatten(0, {clips, pairs})};
}

ClipFlows DisFlow::estimate(const at::Tensor& clip) { return dis_flows(dis_luma(clip)); }

}  // namespace oasis::flow
