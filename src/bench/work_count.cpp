#include "bench/work_count.h"

#include <ATen/record_function.h>
#include <c10/util/ScopeExit.h>
#include <dlfcn.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "oasis/core/error.h"

namespace oasis::bench {
namespace {

/// Returns the function `mock_cuda_total` of tests/mock_cuda/library/report.cpp, or null if the
/// CUDA mock is not loaded.
auto* mock_total_function() {
  static auto* const found =
      reinterpret_cast<double (*)(const char*)>(dlsym(RTLD_DEFAULT, "mock_cuda_total"));
  return found;
}

double mock_gflop() {
  return mock_total_function()("GFLOP of convolutions") + mock_total_function()("GFLOP of matmuls");
}

/// Returns the bytes of the GPU tensors in `value`. A broadcast dimension is counted once.
double operand_bytes(const c10::IValue& value) {
  double bytes = 0;
  if (value.isList()) {
    for (const c10::IValue& each : value.toListRef()) bytes += operand_bytes(each);
  } else if (value.isTensor() && value.toTensor().defined() && value.toTensor().is_cuda()) {
    const at::Tensor& x = value.toTensor();
    bytes = static_cast<double>(x.element_size());
    for (std::int64_t axis = 0; axis < x.dim(); ++axis) {
      if (x.stride(axis) != 0) bytes *= static_cast<double>(x.size(axis));
    }
  }
  return bytes;
}

double bytes_read(std::string_view name, c10::ArrayRef<const c10::IValue> inputs) {
  double bytes = 0;
  for (const c10::IValue& each : inputs) bytes += operand_bytes(each);
  if (name == "aten::copy_" || name == "aten::fill_" || name == "aten::zero_") {
    return bytes - operand_bytes(inputs.front());  // The first operand is written, not read.
  }
  if (name == "aten::convolution_backward" && !inputs.back().toBoolList().get(1)) {
    return bytes - operand_bytes(inputs[1]);  // only the weight's gradient needs the input
  }
  return bytes;
}

double attention_flops(std::string_view name, c10::ArrayRef<const c10::IValue> inputs) {
  if (name.starts_with("oasis::window_") && inputs.back().isDouble()) {
    return inputs.back().toDouble();
  }
  if (!name.starts_with("aten::_scaled_dot_product_") || name.find("_math") != name.npos) return 0;
  // Attention on `[B, heads, N, D]` takes two matmuls forward and five backward. The backward
  // operator has the output gradient as its first input.
  const bool backward = name.ends_with("_backward");
  const at::Tensor& queries = inputs[backward ? 1 : 0].toTensor();
  const at::Tensor& keys = inputs[backward ? 2 : 1].toTensor();
  return (backward ? 10 : 4) * static_cast<double>(queries.numel() * keys.size(2));
}

/// An operator that is still running. Its launches and FLOPs exclude those of nested operators.
struct OpenOperator {
  double bytes = 0;
  double launches = 0;
  double gflop = 0;
  bool in_attention = false;
};

/// Attributes each kernel launch to the innermost running operator. Autograd runs on another
/// thread, but only while the calling thread waits, so one stack serves both.
class WorkCounter {
 public:
  void begin(const at::RecordFunction& call) {
    const std::lock_guard lock(mutex_);
    collect_launches();
    const double attention = attention_flops(call.name(), call.inputs());
    attention_gflop += attention / kGiga;
    open_.push_back({.bytes = bytes_read(call.name(), call.inputs()),
                     .in_attention = attention > 0 || open_.back().in_attention});
  }

  void end(const at::RecordFunction& call) {
    const std::lock_guard lock(mutex_);
    collect_launches();
    OpenOperator done = open_.back();
    open_.pop_back();
    if (done.launches == 0) return;
    for (const c10::IValue& each : call.outputs()) done.bytes += operand_bytes(each);
    if (done.bytes == 0) return;
    attributed_launches += done.launches;
    bytes += done.bytes;
    if (done.gflop == 0 && !done.in_attention) memory_bound_bytes += done.bytes;
    bytes_by_operator[call.name()] += done.bytes;
  }

  double attention_gflop = 0, bytes = 0, memory_bound_bytes = 0, attributed_launches = 0;
  std::map<std::string, double> bytes_by_operator;

 private:
  void collect_launches() {
    const double launches = mock_total_function()("launches"), gflop = mock_gflop();
    open_.back().launches += launches - std::exchange(launches_seen_, launches);
    open_.back().gflop += gflop - std::exchange(gflop_seen_, gflop);
  }

  std::mutex mutex_;
  /// The stack of running operators. Its first entry collects launches outside any operator.
  std::vector<OpenOperator> open_{1};
  double launches_seen_ = 0, gflop_seen_ = 0;
};

/// This is a global because LibTorch's callbacks are plain functions, which cannot capture.
WorkCounter* active_counter = nullptr;

void run_counted(WorkCounter& counter, const std::function<void()>& work) {
  active_counter = &counter;
  const at::CallbackHandle handle = at::addThreadLocalCallback(
      at::RecordFunctionCallback(
          [](const at::RecordFunction& call) -> std::unique_ptr<at::ObserverContext> {
            active_counter->begin(call);
            return nullptr;
          },
          [](const at::RecordFunction& call, at::ObserverContext*) { active_counter->end(call); })
          .needsInputs(true)
          .needsOutputs(true)
          .scopes({at::RecordScope::FUNCTION}));
  const auto stop = c10::make_scope_exit([handle] {
    at::removeCallback(handle);
    active_counter = nullptr;
  });
  work();
}

Json heaviest_operators(const std::string& stage, const WorkCounter& counter) {
  constexpr std::size_t most = 5;
  std::vector<std::pair<std::string, double>> sorted(counter.bytes_by_operator.begin(),
                                                     counter.bytes_by_operator.end());
  std::ranges::sort(sorted, std::greater(), [](const auto& row) { return row.second; });
  sorted.resize(std::min(most, sorted.size()));
  Json rows = Json::array();
  for (const auto& [name, bytes] : sorted) {
    rows.push_back({{"name", name}, {"stage", stage}, {"bytes", bytes}});
  }
  return rows;
}

}  // namespace

void require_mocked_gpu(const Machine& machine) {
  if (machine.device.is_cuda() && mock_total_function() != nullptr) return;
  throw Error(ExitCode::usage,
              "--count needs a mocked GPU: run the CUDA build through tests/mock_cuda/run, as in "
              "docs/benchmarks.md");
}

Json count_work(const std::vector<model::Stage>& stages) {
  const auto total = mock_total_function();
  Json counts = Json::array(), operators = Json::array();
  for (const model::Stage& stage : stages) {
    const double convolutions = total("GFLOP of convolutions"), matmuls = total("GFLOP of matmuls");
    const double earlier_launches = total("launches");
    WorkCounter counter;
    run_counted(counter, stage.run);
    const double launches = total("launches") - earlier_launches;
    counts.push_back(
        {{"name", stage.name},
         {"convolution_gflop", total("GFLOP of convolutions") - convolutions},
         {"matmul_gflop", total("GFLOP of matmuls") - matmuls},
         {"attention_gflop", counter.attention_gflop},
         {"bytes", counter.bytes},
         {"memory_bound_bytes", counter.memory_bound_bytes},
         {"launches", std::llround(launches)},
         {"uncounted_launches", std::llround(launches - counter.attributed_launches)}});
    for (const Json& row : heaviest_operators(stage.name, counter)) operators.push_back(row);
  }
  return {{"counts", counts}, {"operators", operators}};
}

}  // namespace oasis::bench
