#include "frame_ops/temporal/frame_arrays.h"

#include <ATen/ops/empty.h>

#include <cstdint>

#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {

kernels::stabiliser::Planes planes_of(const at::Tensor& contiguous) {
  return {contiguous.const_data_ptr<float>(), static_cast<int>(contiguous.size(1)),
          static_cast<int>(contiguous.size(2))};
}

FrameArrays::FrameArrays(const StabiliserHistory& history, const at::Tensor& source,
                         const at::Tensor& upscaled, const at::Tensor& motion)
    : result_{at::empty(source.sizes(), source.options()),
              at::empty(upscaled.sizes(), upscaled.options())} {
  frame_.height = static_cast<int>(source.size(1));
  frame_.width = static_cast<int>(source.size(2));
  frame_.scale = static_cast<int>(upscaled.size(2) / source.size(2));

  const auto input = [this](const at::Tensor& tensor) {
    return held_.emplace_back(tensor.contiguous()).const_data_ptr<float>();
  };
  frame_.source = input(source);
  frame_.upscaled = input(upscaled);
  frame_.motion = input(motion);
  frame_.history_source = input(history.source);
  frame_.history_output = input(history.output);
  frame_.next_source = result_.source.mutable_data_ptr<float>();
  frame_.output = result_.output.mutable_data_ptr<float>();

  const auto scratch = [&](at::IntArrayRef sizes) {
    return held_.emplace_back(at::empty(sizes, source.options())).mutable_data_ptr<float>();
  };
  const auto planes = [&](std::int64_t count) {
    return scratch({count, frame_.height, frame_.width});
  };
  frame_.past = planes(3);
  frame_.noise_samples = scratch({kernels::stabiliser::noise_samples_along(frame_.height),
                                  kernels::stabiliser::noise_samples_along(frame_.width)});
  frame_.noise = scratch({1});
  frame_.weight = planes(1);
  frame_.fresh_cells = planes(4);
  frame_.blended_cells = planes(4);
  frame_.excess = planes(1);
  frame_.gain = planes(1);
  frame_.kept = planes(1);
}

}  // namespace oasis::frame_ops
