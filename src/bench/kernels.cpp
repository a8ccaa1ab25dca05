#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <exception>
#include <optional>
#include <string>
#include <vector>

#include "bench/benchmarks.h"
#include "bench/kernel_work.h"
#include "core/interrupt.h"
#include "core/quiet_work.h"
#include "frame_ops/custom_kernels.h"
#include "oasis/core/log.h"

namespace oasis::bench {
namespace {

double bytes_of(const Tensors& tensors) {
  double bytes = 0;
  for (const at::Tensor& x : tensors) bytes += static_cast<double>(x.nbytes());
  return bytes;
}

struct FormTime {
  std::string shape;  ///< of the first input
  double seconds = 0;
  double bytes = 0;  ///< of the inputs and results, each counted once
  double flops = 0;
};

FormTime time_form(nn::CudaKernel kernel, const WorkOptions& options, const Machine& machine) {
  constexpr double beyond_any_l2_cache = 256e6;  // bytes
  constexpr double too_slow_to_repeat = 0.1;     // seconds
  // Calls take turns among copies of the inputs, so that each finds its own evicted from the cache.
  std::vector<KernelWork> copies{make_kernel_work(kernel, options)};
  const double input_bytes = bytes_of(copies[0].inputs);
  while (options.full_size &&
         static_cast<double>(copies.size()) * input_bytes < beyond_any_l2_cache) {
    copies.push_back(make_kernel_work(kernel, options));
  }
  FormTime form{.shape = fmt::format("{}", fmt::join(copies[0].inputs[0].sizes(), "x")),
                .bytes = input_bytes + bytes_of(copies[0].run()),  // this call is the warm-up
                .flops = copies[0].flops};
  std::size_t calls = 0;
  const auto next = [&] { copies[++calls % copies.size()].run(); };
  form.seconds = time_once(machine.device, next);
  if (form.seconds < too_slow_to_repeat) {
    form.seconds = timed_row("", time_calls(machine, next)).at("median_seconds");
  }
  return form;
}

Json kernel_row(const nn::KernelRecord& record, bool backward, const Machine& machine) {
  const WorkOptions options{machine.device, machine.precision, machine.device.is_cuda(), backward};
  const std::string name = record.name + std::string(backward ? "_backward" : "");
  Json row = {{"name", name}};
  FormTime last;
  const auto add = [&](const std::string& form) {
    try {
      std::optional<QuietWork> quiet;  // A layer may warn that its kernel is switched off.
      if (form == "plain") quiet.emplace();
      last = time_form(record.kernel, options, machine);
      row["input"] = last.shape;
      row[form + "_seconds"] = last.seconds;
    } catch (const std::exception& error) {
      const std::string message = error.what();
      row["failed"] = form;
      log::error("{}, {} form: {}", name, form, message.substr(0, message.find('\n')));
    }
    throw_if_interrupted();
  };
  const bool needs_16_bits = record.group == nn::KernelGroup::tensor_core ||
                             record.kernel == nn::CudaKernel::temporal_winograd;
  const bool has_kernel = frame_ops::any_kernel_enabled(record.kernel, machine.device) &&
                          !(needs_16_bits && machine.precision == at::kFloat);
  {
    const auto off = switch_off(record.kernel);
    add("plain");
  }
  if (has_kernel) add("fused");
  if (row.contains("failed")) return row;
  if (has_kernel) row["speedup"] = row["plain_seconds"].get<double>() / last.seconds;
  if (last.flops > 0) {
    row["tflop_per_second"] = last.flops / last.seconds / (1000 * kGiga);
  } else {
    row["gb_per_second"] = last.bytes / last.seconds / kGiga;
  }
  return row;
}

}  // namespace

Json measure_kernels(const Machine& machine) {
  Json report = describe(machine);  // first, because a kernel that crashes leaves the GPU unusable
  Json rows = Json::array();
  for (const nn::KernelRecord& record : nn::kCudaKernels) {
    rows.push_back(kernel_row(record, /*backward=*/false, machine));
    if (record.has_backward) rows.push_back(kernel_row(record, /*backward=*/true, machine));
  }
  report["kernels"] = rows;
  return report;
}

}  // namespace oasis::bench
