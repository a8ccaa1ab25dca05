#include "degrade/registered_operator.h"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <exception>
#include <map>
#include <mutex>
#include <opencv2/core.hpp>
#include <utility>

#include "config/words.h"
#include "core/gpu_memory.h"
#include "core/program.h"
#include "oasis/core/error.h"

namespace oasis::degrade {
namespace {

struct OperatorRegistry {
  std::mutex mutex;
  std::vector<std::string> names = {"blur", "resize", "resize_to_target", "noise",
                                    "jpeg", "video",  "shuffle"};
  std::map<std::string, OperatorFactory> factories;
};

OperatorRegistry& operator_registry() {
  static OperatorRegistry registry;
  return registry;
}

class PlannedDraws final : public Draws {
 public:
  PlannedDraws(const RegisteredPlan& plan, std::uint64_t seed)
      : plan_(plan), generator_(at::detail::createCPUGenerator(seed)) {}

  double number(const std::string& key, std::size_t frame) const override {
    return value_of(state_of(frame).numbers, key, "add_range");
  }
  std::string choice(const std::string& key, std::size_t frame) const override {
    return value_of(state_of(frame).choices, key, "add_choice");
  }
  at::Generator generator() const override { return generator_; }

 private:
  const RegisteredState& state_of(std::size_t frame) const {
    if (frame < plan_.frames.size()) return plan_.frames[frame];
    throw Error(fmt::format("there is no frame {} in a clip of {}", frame, plan_.frames.size()));
  }

  template <typename T>
  static T value_of(const std::map<std::string, T>& values, const std::string& key,
                    const char* declaration) {
    if (values.contains(key)) return values.at(key);
    throw Error(fmt::format("'{}' is not declared: call {} in the factory", key, declaration));
  }

  const RegisteredPlan& plan_;
  at::Generator generator_;
};

at::Tensor frame_as_tensor(const cv::Mat& frame) {
  const at::Tensor pixels = at::empty({frame.rows, frame.cols, 3}, at::kFloat);
  cv::Mat target(frame.size(), CV_32FC3, pixels.data_ptr<float>());
  frame.convertTo(target, CV_32FC3, 1.0 / 127.5, -1.0);
  return pixels.permute({2, 0, 1}).contiguous();
}

cv::Mat tensor_as_frame(const at::Tensor& tensor) {
  if (!tensor.defined()) throw Error("it returned an undefined tensor");
  if (tensor.dim() != 3 || tensor.size(0) != 3 || tensor.numel() == 0 ||
      !tensor.is_floating_point()) {
    throw Error(fmt::format("it must return floating-point frames [3, H, W], not {} [{}]",
                            c10::toString(tensor.scalar_type()), fmt::join(tensor.sizes(), ", ")));
  }
  cv::Mat frame(static_cast<int>(tensor.size(1)), static_cast<int>(tensor.size(2)), CV_32FC3);
  const at::Tensor pixels = at::from_blob(frame.data, {frame.rows, frame.cols, 3}, at::kFloat);
  pixels.copy_(tensor.permute({1, 2, 0})).add_(1.0).mul_(127.5);
  if (!cv::checkRange(frame)) throw Error("it returned NaN or infinite values");
  return frame;
}

}  // namespace

void register_operator(const std::string& name, OperatorFactory factory) {
  OperatorRegistry& registry = operator_registry();
  const std::lock_guard lock(registry.mutex);
  const std::string word = config::small_letters(name);
  if (word.empty() || !factory || std::ranges::count(registry.names, word) > 0) {
    throw Error(ExitCode::usage,
                fmt::format("cannot register the operator '{}': it needs a function, and a name "
                            "other than {}",
                            name, fmt::join(registry.names, ", ")));
  }
  registry.names.push_back(word);
  registry.factories[word] = std::move(factory);
}

OperatorFactory find_operator(const std::string& name) {
  OperatorRegistry& registry = operator_registry();
  const std::lock_guard lock(registry.mutex);
  return registry.factories.contains(name) ? registry.factories.at(name) : OperatorFactory();
}

std::vector<std::string> known_operators() {
  OperatorRegistry& registry = operator_registry();
  const std::lock_guard lock(registry.mutex);
  return registry.names;
}

void with_operator_name(const std::string& name, const std::function<void()>& work) try {
  work();
} catch (const std::exception& error) {
  if (is_out_of_memory(error)) throw;
  log_requested_trace(error);
  const auto* of_oasis = dynamic_cast<const Error*>(&error);
  const auto* of_torch = dynamic_cast<const c10::Error*>(&error);
  // With `unreadable_input`, the loader would blame the clip and skip it.
  const bool keeps_code = of_oasis != nullptr && of_oasis->code() != ExitCode::unreadable_input;
  const char* reason = of_torch != nullptr ? of_torch->what_without_backtrace() : error.what();
  std::throw_with_nested(Error(keeps_code ? of_oasis->code() : ExitCode::failed,
                               fmt::format("operator '{}': {}", name, reason)));
}

Frames run_registered(const RegisteredPlan& plan, const Frames& frames, const RandomSource& source,
                      std::uint32_t instance, bool keeps_size) {
  const at::NoGradGuard no_grad;
  const PlannedDraws draws(plan, noise_generator(source, 0, instance).state);
  std::vector<at::Tensor> clip;
  for (const cv::Mat& frame : frames) clip.push_back(frame_as_tensor(frame));
  clip = plan.function->apply(std::move(clip), draws);
  if (clip.size() != frames.size()) {
    throw Error(fmt::format("it received {} frames, but returned {}", frames.size(), clip.size()));
  }
  Frames result;
  for (std::size_t t = 0; t < frames.size(); ++t) {
    result.push_back(tensor_as_frame(std::exchange(clip[t], {})));
    if (!keeps_size || result[t].size() == frames[t].size()) continue;
    throw Error(
        fmt::format("it resized {}x{} to {}x{}: keep the size, or move it before resize_to_target",
                    frames[t].cols, frames[t].rows, result[t].cols, result[t].rows));
  }
  return result;
}

}  // namespace oasis::degrade
