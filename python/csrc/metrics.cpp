// The metrics of oasis-eval on tensors.
#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/custom_class.h>
#include <torch/library.h>

#include <cmath>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "arguments.h"
#include "call_scope.h"
#include "callbacks.h"
#include "convert/download_weights.h"
#include "core/full_float32.h"
#include "core/interrupt.h"
#include "eval/metric.h"
#include "eval/weights.h"
#include "wording.h"

namespace oasis::python {
namespace {

/// A metric under a protocol, with its network loaded on a device.
class LoadedMetric : public torch::CustomClassHolder {
 public:
  /// If `weights` is empty, the model cache is used, and missing files are downloaded into it.
  LoadedMetric(const std::string& name, const std::string& protocol,
               const std::vector<std::string>& settings, const std::string& weights,
               c10::Device device)
      : protocol_(
            read_argument("protocol", [&] { return eval::load_protocol(protocol, settings); })),
        metric_(eval::metric_named(eval::select_metrics(name).front(), protocol_)) {
    TORCH_CHECK_VALUE(!metric_.name.starts_with(eval::kIqaPrefix), name,
                      ": in Python, call pyiqa directly");
    check_device("output", device);
    const CallScope scope;
    const c10::InferenceMode frozen;
    if (weights.empty()) convert::install_weights(eval::weights_of({metric_.name}, protocol_));
    eval::WeightFolder folder(weights, /*checked=*/true);
    std::vector<std::filesystem::path> files;
    for (const eval::WeightFile& file : metric_.files) {
      const auto found = folder.find(file);
      TORCH_CHECK_VALUE(found.problem.empty(), "weights: ", name, ": ",
                        in_python_terms(found.problem));
      files.push_back(found.path);
    }
    if (!metric_.load) return;
    metric_.make = with_python_errors([&] { return metric_.load(files, device); });
  }

  /// The key of the main score.
  std::string key() const { return metric_.columns.front().key; }

  c10::Dict<std::string, double> scores(const at::Tensor& output,
                                        const std::optional<at::Tensor>& reference) {
    check_clips(output, reference);
    const std::lock_guard lock(mutex_);
    const CallScope scope;
    const c10::InferenceMode frozen;
    const FullFloat32 precision(output.is_cuda());
    eval::ClipResult result;
    const auto meter = metric_.make(output.size(0));
    // Some metrics round to 8 bits or estimate a flow, which would hide a NaN.
    bool found_nan = false;
    const auto read = [&found_nan](const at::Tensor& frame) {
      at::Tensor values = as_read(frame);
      if (!has_nan(values)) return values;
      found_nan = true;
      return values.nan_to_num();
    };
    const auto frames_at = [&](std::int64_t index) -> eval::FramePair {
      throw_if_interrupted();
      return {index, read(output[index]), reference ? read((*reference)[index]) : at::Tensor()};
    };
    with_python_errors([&] {
      for (std::int64_t i = 0; i < output.size(0); ++i) meter->add(frames_at(i), result);
    });
    if (meter->begin_second_pass()) {
      for (std::int64_t i = 0; i < output.size(0); ++i) meter->add_again(frames_at(i));
    }
    meter->finish(result);
    TORCH_CHECK_VALUE(!result.scores.empty(),
                      "output: ", fmt::to_string(fmt::join(result.notes, "; ")));
    c10::Dict<std::string, double> scores;
    for (const auto& [name, score] : result.scores) {
      scores.insert(name, found_nan ? std::nan("") : score);
    }
    return scores;
  }

 private:
  /// Converts a frame to the format in which oasis-eval reads frames from a file.
  static at::Tensor as_read(const at::Tensor& frame) {
    return frame.scalar_type() == at::kByte ? frame.cpu().contiguous() : unit_range_on_cpu(frame);
  }

  void check_clips(const at::Tensor& output, const std::optional<at::Tensor>& reference) const {
    check_clip("output", output);
    TORCH_CHECK_VALUE(reference || !metric_.needs_reference, "reference is required by ",
                      metric_.name);
    if (!reference) return;
    check_clip("reference", *reference);
    TORCH_CHECK_VALUE(reference->sizes() == output.sizes(),
                      "reference must have the shape of output, ", output.sizes(), ", but has ",
                      reference->sizes());
    TORCH_CHECK_VALUE(reference->device() == output.device(),
                      "reference must be on the device of output, ", output.device(),
                      ", but is on ", reference->device());
  }

  eval::Protocol protocol_;
  eval::Metric metric_;
  std::mutex mutex_;  ///< lets only one thread at a time use the metric's networks
};

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("metric_names() -> str[]", &eval::known_metrics);
  library.class_<LoadedMetric>("Metric")
      .def(torch::init<std::string, std::string, std::vector<std::string>, std::string,
                       c10::Device>())
      .def("key", &LoadedMetric::key)
      .def("scores", &LoadedMetric::scores);
}

}  // namespace oasis::python
