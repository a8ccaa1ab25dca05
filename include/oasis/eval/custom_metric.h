#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <functional>
#include <string>

namespace oasis::eval {

/// Scores one frame of a clip. `output` and `reference` are RGB `[1, 3, H, W]`: float32, in [0, 1],
/// and on the evaluation's device. It returns one value, in a tensor of any shape. A clip's score
/// is the mean of those values, and a clip with a NaN among them gets no score.
///
/// The function runs without gradients, and may change its frames in place. The default random
/// generators are seeded with the frame's index before each call, and restored after it. An
/// exception ends the evaluation, and also a training run, unless it reports a lack of memory.
///
/// Once per process, it is also called on a built-in pair of 256x256 frames. Results store that
/// value, so that scores of different definitions are not compared. An exception there is ignored.
using MetricFunction =
    std::function<at::Tensor(const at::Tensor& output, const at::Tensor& reference)>;

/// Builds a metric on a device, before it scores its first frame there. The result is kept for
/// later evaluations on that device.
using MetricFactory = std::function<MetricFunction(c10::Device)>;

struct MetricOptions {
  bool higher_is_better = true;
  /// If this is false, `reference` is undefined. Otherwise the protocol's border is cropped from
  /// both tensors.
  bool needs_reference = true;
  /// The function gets each two consecutive frames, as `[2, 3, H, W]`, and returns one value for
  /// them. A clip of one frame gets no score.
  bool pairs = false;
};

/// Registers a metric in this process, so that `--metrics`, `evaluation.metrics` and
/// `EvaluationOptions::metrics` can name it. Tables show `name` as it is given, and its key
/// everywhere else is `name` in lower case. Throws `oasis::Error` (usage) if the name is taken or
/// has other characters than ASCII letters, digits, `_` and `-`, or if `factory` is empty.
void register_metric(const std::string& name, MetricFactory factory, const MetricOptions& options);

}  // namespace oasis::eval
