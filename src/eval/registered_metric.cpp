#include "eval/registered_metric.h"

#include <ATen/Context.h>
#include <ATen/ops/stack.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/GradMode.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "config/words.h"
#include "core/gpu_memory.h"
#include "core/program.h"
#include "eval/fixed_pair.h"
#include "eval/frame_stream.h"
#include "eval/metric_failure.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

struct MetricEntry {
  std::string key, label;
  MetricFactory factory;
  MetricOptions options;
  /// The factory's latest result, and its device.
  MetricFunction function = {};
  std::optional<c10::Device> device = {};
  std::optional<double> fixed_value = {};  ///< empty until it is first needed
};

struct MetricRegistry {
  std::mutex mutex;
  std::vector<std::shared_ptr<MetricEntry>> entries;
};

MetricRegistry& metric_registry() {
  static MetricRegistry registry;
  return registry;
}

/// Returns null if `key` is not registered. The caller holds the registry's mutex.
std::shared_ptr<MetricEntry> find_metric_entry(const std::string& key) {
  for (const auto& entry : metric_registry().entries) {
    if (entry->key == key) return entry;
  }
  return nullptr;
}

std::shared_ptr<MetricEntry> registered_entry(const std::string& key) {
  const std::lock_guard lock(metric_registry().mutex);
  std::shared_ptr<MetricEntry> entry = find_metric_entry(key);
  if (!entry) throw Error(fmt::format("unknown metric {}", key));
  return entry;
}

/// The surroundings in which a user's code runs. Its random numbers depend only on `seed`, and do
/// not affect a training run. Its tensors are not inference tensors, because a loss may share the
/// metric's network or its caches.
class MetricScope {
 public:
  MetricScope(c10::Device device, std::uint64_t seed)
      : current_device_(device), device_generator_(at::globalContext().defaultGenerator(device)) {
    cpu_generator_.set_current_seed(seed);
    device_generator_.set_current_seed(seed);
  }
  MetricScope(const MetricScope&) = delete;
  MetricScope& operator=(const MetricScope&) = delete;
  ~MetricScope() {
    cpu_generator_.set_state(cpu_state_);
    device_generator_.set_state(device_state_);
  }

 private:
  c10::DeviceGuard current_device_;
  c10::InferenceMode ordinary_tensors_{false};
  c10::NoGradGuard no_grad_;
  at::Generator cpu_generator_ = at::globalContext().defaultGenerator(at::kCPU), device_generator_;
  at::Tensor cpu_state_ = cpu_generator_.get_state(), device_state_ = device_generator_.get_state();
};

/// Calls a user's code. Its exception is nested in a `RegisteredMetricError` that begins with
/// `place`.
void run_metric_code(const std::string& place, const std::function<void()>& work) try {
  work();
} catch (const std::exception& error) {
  if (is_out_of_memory(error)) throw;
  log_requested_trace(error);
  const auto* of_torch = dynamic_cast<const c10::Error*>(&error);
  const char* reason = of_torch != nullptr ? of_torch->what_without_backtrace() : error.what();
  std::throw_with_nested(RegisteredMetricError(fmt::format("{}: {}", place, reason)));
}

class RegisteredMeter : public Meter {
 public:
  RegisteredMeter(std::shared_ptr<const MetricEntry> entry, c10::Device device, std::int64_t border)
      : entry_(std::move(entry)), device_(device), border_(border) {}

  void add(const FramePair& pair, ClipResult& result) override {
    outputs_.push_back(crop_border(pair.output, border_));
    if (entry_->options.needs_reference)
      references_.push_back(crop_border(pair.reference, border_));
    if (entry_->options.pairs && outputs_.size() < 2) return;
    const double score = measure(pair.index, result.name);
    if (std::isnan(score)) throw Error(fmt::format("it is NaN at scored frame {}", pair.index));
    result.per_frame[entry_->key].push_back(score);
    outputs_.erase(outputs_.begin());
    if (!references_.empty()) references_.erase(references_.begin());
  }

  void finish(ClipResult& result) override {
    if (!result.per_frame.contains(entry_->key)) throw Error("it needs at least two frames");
    result.scores[entry_->key] = mean_score(result.per_frame.at(entry_->key), -1);
  }

 private:
  /// Returns a copy, since the other metrics get the same frames.
  at::Tensor batch(const std::vector<at::Tensor>& frames) const {
    return frames.empty() ? at::Tensor() : to_unit_range(at::stack(frames).to(device_));
  }

  double measure(std::int64_t index, const std::string& clip) const {
    const MetricScope scope(device_, static_cast<std::uint64_t>(index));
    const at::Tensor output = batch(outputs_), reference = batch(references_);
    double score = 0;
    run_metric_code(fmt::format("metric '{}', at frame {} of {}", entry_->key, index, clip), [&] {
      const at::Tensor value = entry_->function(output, reference);
      if (!value.defined() || value.numel() != 1) {
        throw Error(fmt::format("it must return one value for frames [{}], but returned [{}]",
                                fmt::join(output.sizes(), ", "), fmt::join(value.sizes(), ", ")));
      }
      score = value.item<double>();
    });
    return score;
  }

  std::shared_ptr<const MetricEntry> entry_;
  c10::Device device_;
  std::int64_t border_;
  std::vector<at::Tensor> outputs_, references_;  ///< the frames of the next call
};

void build_metric(MetricEntry& entry, c10::Device device) {
  if (entry.device == device) return;
  entry.device.reset();
  entry.function = nullptr;
  const MetricScope scope(device, /*seed=*/0);
  run_metric_code(fmt::format("cannot build the metric '{}'", entry.key),
                  [&] { entry.function = entry.factory(device); });
  entry.device = device;
}

double measure_fixed_pair(const std::shared_ptr<const MetricEntry>& entry) try {
  RegisteredMeter meter(entry, entry->device.value(), /*border=*/0);
  ClipResult result;
  result.name = "the fixed pair";
  for (const FramePair& pair : fixed_pair()) meter.add(pair, result);
  meter.finish(result);
  const double value = result.scores.at(entry->key);
  return std::isfinite(value) ? value : NAN;
} catch (const std::exception& error) {
  const MetricOutcome outcome = classify_failure(error);
  log::info("{} has no value on a fixed pair of 256x256 frames, so edits of it go unnoticed: {}",
            entry->key, outcome.reason.substr(0, outcome.reason.find('\n')));
  return NAN;
}

}  // namespace

bool add_registered_metric(const std::string& name, MetricFactory factory,
                           const MetricOptions& options) {
  const std::string key = config::small_letters(name);
  const std::lock_guard lock(metric_registry().mutex);
  if (find_metric_entry(key)) return false;
  metric_registry().entries.push_back(
      std::make_shared<MetricEntry>(MetricEntry{key, name, std::move(factory), options}));
  return true;
}

void unregister_metric(const std::string& name) {
  const std::lock_guard lock(metric_registry().mutex);
  std::erase(metric_registry().entries, find_metric_entry(config::small_letters(name)));
}

std::vector<std::string> registered_metrics() {
  const std::lock_guard lock(metric_registry().mutex);
  std::vector<std::string> keys;
  for (const auto& entry : metric_registry().entries) keys.push_back(entry->key);
  return keys;
}

Metric registered_metric(const std::string& key, const Protocol& protocol) {
  const std::shared_ptr<MetricEntry> entry = registered_entry(key);
  const MetricOptions& options = entry->options;
  Metric metric;
  metric.name = key;
  metric.usual = false;
  metric.needs_reference = options.needs_reference;
  metric.columns = {{.key = key,
                     .label = entry->label,
                     .unit = "",
                     .definition = fmt::format("the user's own metric; mean over {}frames",
                                               options.pairs ? "pairs of consecutive " : ""),
                     .higher_is_better = options.higher_is_better,
                     .is_registered = true}};
  const std::int64_t border = options.needs_reference ? protocol.border : 0;
  metric.load = [entry, border](const auto& /*files*/, c10::Device device) -> MakeMeter {
    build_metric(*entry, device);
    return [=](std::int64_t) { return std::make_unique<RegisteredMeter>(entry, device, border); };
  };
  return metric;
}

double value_on_fixed_pair(const std::string& key) {
  const std::shared_ptr<MetricEntry> entry = registered_entry(key);
  if (!entry->fixed_value) entry->fixed_value = measure_fixed_pair(entry);
  return *entry->fixed_value;
}

}  // namespace oasis::eval
