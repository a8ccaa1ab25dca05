#include "infer/stabiliser.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "flow/dis_search.h"
#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

/// Where each pixel of the frame `from` lies in the frame `to`: `[2, h, w]`.
at::Tensor flow_between(const at::Tensor& from, const at::Tensor& to) {
  constexpr std::int64_t least_side = 48;  // for all levels of the search's pyramid
  const at::Tensor luma = frame_ops::luma_pair(from, to, std::max(least_side, from.size(1)),
                                               std::max(least_side, from.size(2)));
  const at::Tensor field = flow::fine_dis_search(luma.narrow(0, 0, 1), luma.narrow(0, 1, 1));
  return field[0].narrow(1, 0, from.size(1)).narrow(2, 0, from.size(2));
}

}  // namespace

at::Tensor Stabiliser::push(const at::Tensor& source, const at::Tensor& upscaled) {
  if (upscaled.size(1) != scale_ * source.size(1) || upscaled.size(2) != scale_ * source.size(2)) {
    throw Error(fmt::format("stabiliser: a frame of [{}] is not {} times its source of [{}]",
                            fmt::join(upscaled.sizes(), ", "), scale_,
                            fmt::join(source.sizes(), ", ")));
  }
  if (history_.output.defined()) {
    history_ =
        frame_ops::stabilise(history_, source, upscaled, flow_between(source, history_.source));
  } else {
    history_ = {source, upscaled.clamp(0, 1)};
  }
  return history_.output;
}

}  // namespace oasis::infer
