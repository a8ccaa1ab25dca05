#include "bench/measure.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <ATen/detail/CUDAHooksInterface.h>
#include <c10/util/Logging.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>
#include <torch/csrc/autograd/profiler_kineto.h>
#include <torch/cuda.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <mutex>

#include "core/clock.h"
#include "core/interrupt.h"
#include "core/table.h"
#include "core/terminal.h"
#include "oasis/core/device.h"
#include "oasis/core/version.h"

namespace oasis::bench {
namespace {

/// Told of every block that the framework's allocators give out or take back.
class HeldMemory : public c10::MemoryReportingInfoBase {
 public:
  explicit HeldMemory(c10::DeviceType type) : type_(type) {}

  void reportMemoryUsage(void*, std::int64_t size, std::size_t, std::size_t,
                         c10::Device device) override {
    if (device.type() != type_) return;
    const std::lock_guard lock(mutex_);
    held_ += size;
    peak_ = std::max(peak_, held_);
  }
  bool memoryProfilingEnabled() const override { return true; }
  std::int64_t peak() const { return peak_; }

 private:
  c10::DeviceType type_;
  std::mutex mutex_;
  std::int64_t held_ = 0, peak_ = 0;
};

using Event = torch::autograd::profiler::KinetoEvent;

std::string label_of(const Event& event) {
  std::string label = event.name();
  if (label.find("conv") == std::string::npos || !event.hasShapes()) return label;
  const auto shapes = event.shapes();
  for (const auto& shape : shapes.slice(0, std::min<std::size_t>(shapes.size(), 2))) {
    label += fmt::format(" {}", fmt::join(shape, "x"));
  }
  return label;
}

/// The time in which at least one of `events` runs. Those of different streams may overlap.
double covered_seconds(std::vector<const Event*> events) {
  std::ranges::sort(events, {}, &Event::startNs);
  std::uint64_t covered = 0, until = 0;
  for (const Event* event : events) {
    const std::uint64_t end = event->startNs() + event->durationNs();
    if (end <= until) continue;
    covered += end - std::max(until, event->startNs());
    until = end;
  }
  return static_cast<double>(covered) / kGiga;
}

/// FLOP/s: the best of at least three runs and, if they are short, of half a second's worth.
double best_rate(c10::Device device, double flops, const std::function<void()>& work) {
  constexpr double enough_seconds = 0.5;
  constexpr int least_runs = 3, most_runs = 200;
  work();
  double best = std::numeric_limits<double>::infinity(), sum = 0;
  for (int run = 0; run < most_runs && (run < least_runs || sum < enough_seconds); ++run) {
    const double seconds = time_once(device, work);
    best = std::min(best, seconds);
    sum += seconds;
  }
  return flops / best;
}

double gemm_rate(const at::TensorOptions& options) {
  const std::int64_t side = options.device().is_cuda() ? 8192 : 2048;
  const auto a = at::randn({side, side}, options), b = at::randn({side, side}, options);
  auto c = at::empty({side, side}, options);
  const auto cube = static_cast<double>(side * side * side);
  return best_rate(options.device(), 2 * cube, [&] { at::matmul_out(c, a, b); });
}

double conv_rate(const at::TensorOptions& options) {
  constexpr std::int64_t channels = 192, frames = 4;
  const std::int64_t side = options.device().is_cuda() ? 256 : 48;
  const auto layout = at::MemoryFormat::ChannelsLast3d;
  const auto x = at::randn({1, channels, frames, side, side}, options).contiguous(layout);
  const auto weight = at::randn({channels, channels, 3, 3, 3}, options).contiguous(layout);
  const std::vector<std::int64_t> ones(3, 1);
  return best_rate(options.device(),
                   2.0 * 27 * channels * channels * static_cast<double>(frames * side * side),
                   [&] { at::conv3d(x, weight, {}, ones, ones); });
}

std::string cell_text(const Json& value) {
  if (value.is_number_float()) return fmt::format("{:.4g}", value.get<double>());
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::string words_of(std::string key) {
  std::replace(key.begin(), key.end(), '_', ' ');
  return key;
}

/// Columns are the keys of all rows; the first is a name.
std::string table_text(const Json& rows) {
  Json columns = Json::object();
  for (const Json& row : rows) columns.update(row);
  std::vector<std::vector<std::string>> lines(1);
  for (const auto& [key, value] : columns.items()) {
    lines.front().push_back(words_of(key));
  }
  for (const Json& row : rows) {
    std::vector<std::string>& line = lines.emplace_back();
    for (const auto& [key, value] : columns.items()) {
      line.push_back(row.contains(key) ? cell_text(row[key]) : "");
    }
  }
  return format_table(lines, {.width = terminal::width(terminal::Stream::out)});
}

}  // namespace

double time_once(c10::Device device, const std::function<void()>& work) {
  const auto wait = [&] {
    if (device.is_cuda()) torch::cuda::synchronize(device.has_index() ? device.index() : -1);
  };
  wait();
  const auto start = std::chrono::steady_clock::now();
  work();
  wait();
  return seconds_since(start);
}

std::vector<double> time_calls(const Machine& machine, const std::function<void()>& work) {
  constexpr double enough_seconds = 0.02;
  work();
  const double expected = time_once(machine.device, work);
  const int calls = std::max(1, static_cast<int>(std::ceil(enough_seconds / expected)));
  std::vector<double> seconds;
  for (int i = 0; i < machine.repeat; ++i) {
    throw_if_interrupted();
    seconds.push_back(time_once(machine.device,
                                [&] {
                                  for (int call = 0; call < calls; ++call) work();
                                }) /
                      calls);
  }
  return seconds;
}

double user_cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec) +
         1e-6 * static_cast<double>(usage.ru_utime.tv_usec);
}

std::int64_t peak_bytes(c10::Device device, const std::function<void()>& work) {
  const auto held = std::make_shared<HeldMemory>(device.type());
  FLAGS_caffe2_log_level = c10::GLOG_ERROR;  // it warns of blocks from before that are freed here
  const c10::DebugInfoGuard guard(c10::DebugInfoKind::PROFILER_STATE, held);
  work();
  return held->peak();
}

Json timed_row(const std::string& name, std::vector<double> seconds, double flops) {
  std::sort(seconds.begin(), seconds.end());
  const auto half = seconds.size() / 2;
  const double median =
      seconds.size() % 2 == 1 ? seconds[half] : (seconds[half - 1] + seconds[half]) / 2;
  Json row = {{"name", name},
              {"median_seconds", median},
              {"min_seconds", seconds.front()},
              {"max_seconds", seconds.back()}};
  if (flops > 0) {
    row["gflop"] = flops / kGiga;
    row["gflop_per_second"] = flops / kGiga / median;
  }
  return row;
}

Profile profile_of(c10::Device device, const std::function<void()>& work) {
  using namespace torch::profiler::impl;
  const ProfilerConfig config(ProfilerState::KINETO, /*report_input_shapes=*/device.is_cpu());
  // On a GPU, the host's operators are not recorded. That would slow down the launches, and add
  // each named scope to the GPU's events as if it were a kernel.
  const std::set<ActivityType> activities{device.is_cuda() ? ActivityType::CUDA
                                                           : ActivityType::CPU};
  if (device.is_cpu()) {
    setenv("KINETO_LOG_LEVEL", "5", /*overwrite=*/0);  // else it complains that there is no GPU
  }
  torch::autograd::profiler::prepareProfiler(config, activities);
  torch::autograd::profiler::enableProfiler(config, activities);
  Profile profile;
  profile.seconds = time_once(device, work);
  const auto result = torch::autograd::profiler::disableProfiler();

  std::vector<const Event*> events;
  for (const Event& event : result->events()) {
    if (event.deviceType() == device.type()) events.push_back(&event);
  }
  profile.busy_seconds = covered_seconds(events);
  const auto begins = [](const Event* a, const Event* b) {
    return std::tuple(a->startThreadId(), a->startNs(), b->durationNs()) <
           std::tuple(b->startThreadId(), b->startNs(), a->durationNs());
  };
  std::sort(events.begin(), events.end(), begins);
  struct Sum {
    std::int64_t calls = 0;
    double seconds = 0;
  };
  std::map<std::string, Sum> sums;
  std::vector<const Event*> open;  // those that called the current one, the outermost first
  for (const Event* event : events) {
    while (!open.empty() && (open.back()->startThreadId() != event->startThreadId() ||
                             open.back()->endNs() <= event->startNs())) {
      open.pop_back();
    }
    const double seconds = static_cast<double>(event->durationNs()) / kGiga;
    Sum& sum = sums[label_of(*event)];
    sum.calls += 1;
    sum.seconds += seconds;
    if (device.is_cpu() && !open.empty()) sums[label_of(*open.back())].seconds -= seconds;
    open.push_back(event);
  }
  std::vector<std::pair<std::string, Sum>> longest(sums.begin(), sums.end());
  std::ranges::sort(longest, std::greater(), [](const auto& row) { return row.second.seconds; });
  constexpr std::size_t kMost = 40;
  constexpr double kLeastShare = 0.01;  // of the longest
  Json& rows = profile.longest;
  for (const auto& [name, sum] : longest) {
    if (rows.size() == kMost || sum.seconds < kLeastShare * longest.front().second.seconds) break;
    rows.push_back({{"name", name}, {"calls", sum.calls}, {"seconds", sum.seconds}});
  }
  return profile;
}

Json describe(const Machine& machine) {
  const auto options = at::TensorOptions().device(machine.device).dtype(machine.precision);
  const bool cuda = machine.device.is_cuda();
  return {{"version", version()},
          {"libtorch", torch_version()},
          {"cudnn", cuda ? at::detail::getCUDAHooks().versionRuntimeCuDNN() : 0},
          {"device", machine.device.str()},
          {"precision", precision_name(machine.precision)},
          {"threads", at::get_num_threads()},
          {"gemm_gflop_per_second", gemm_rate(options) / kGiga},
          {"conv_gflop_per_second", conv_rate(options) / kGiga}};
}

std::string as_text(const Json& report) {
  std::string settings, tables;
  for (const auto& [key, value] : report.items()) {
    if (value.is_array() && !value.empty() && value.front().is_object()) {
      tables += fmt::format("\n{}\n{}", words_of(key), table_text(value));
    } else {
      settings += fmt::format("{:<30}{}\n", words_of(key), cell_text(value));
    }
  }
  return settings + tables;
}

}  // namespace oasis::bench
