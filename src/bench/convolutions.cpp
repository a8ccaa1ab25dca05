
#include <ATen/ATen.h>

#include "bench/benchmarks.h"

namespace oasis::bench {
namespace {

/// A 3x3x3 convolution of the Wan decoder on `frames` frames and the two before them.
struct Shape {
  const char* where;
  std::int64_t in, out, frames, height, width;
};

}  // namespace

Json measure_convolutions(const ConvolutionBench& options, const Machine& machine) {
  const c10::InferenceMode no_gradients;
  const std::int64_t h = options.height, w = options.width;
  const Shape shapes[] = {{"middle", 384, 384, 2, h / 8, w / 8},
                          {"level 1", 384, 384, 4, h / 4, w / 4},
                          {"level 2", 192, 192, 8, h / 2, w / 2},
                          {"level 3", 96, 96, 8, h, w},
                          {"head", 96, 3, 8, h, w}};
  const auto tensors = at::TensorOptions(machine.device).dtype(machine.precision);
  const std::vector<std::int64_t> space_3d{0, 1, 1}, space_2d{1, 1};
  Json rows = Json::array();
  for (const Shape& s : shapes) {
    const auto layout = at::MemoryFormat::ChannelsLast3d;
    const at::Tensor x =
        at::randn({1, s.in, s.frames + 2, s.height, s.width}, tensors).contiguous(layout);
    const at::Tensor weight = at::randn({s.out, s.in, 3, 3, 3}, tensors).contiguous(layout);
    const double flops =
        2.0 * 27 * static_cast<double>(s.in * s.out * s.frames * s.height * s.width);
    const auto add = [&](const char* how, const std::function<void()>& work) {
      rows.push_back(
          timed_row(std::string(s.where) + ", " + how, time_calls(machine, work), flops));
    };
    add("conv3d", [&] { at::conv3d(x, weight, {}, at::IntArrayRef({1, 1, 1}), space_3d); });
    // Three frames side by side as channels, which has to be made first.
    const at::Tensor flat =
        weight.transpose(1, 2).flatten(1, 2).contiguous(at::MemoryFormat::ChannelsLast);
    const at::Tensor frames = x[0].transpose(0, 1);
    const auto beside = [&] {
      return at::cat({frames.narrow(0, 0, s.frames), frames.narrow(0, 1, s.frames),
                      frames.narrow(0, 2, s.frames)},
                     1);
    };
    add("conv2d of three frames", [&] {
      at::conv2d(beside(), flat, {}, at::IntArrayRef({1, 1}), space_2d);
    });
  }
  Json report = describe(machine);
  report["convolutions"] = rows;
  return report;
}

}  // namespace oasis::bench
