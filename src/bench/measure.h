#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace oasis::bench {

/// What a measurement found: settings and totals by name, and tables as arrays of rows. Units stand
/// in the names: "median_seconds", "peak_bytes".
using Json = nlohmann::ordered_json;

inline constexpr double kGiga = 1e9;

/// Where and how often something is measured.
struct Machine {
  c10::Device device = c10::Device(c10::kCPU);
  c10::ScalarType precision = c10::kFloat;
  int repeat = 5;  ///< timed calls after the first
};

/// Seconds of `work`, with the device idle before and after.
double time_once(c10::Device device, const std::function<void()>& work);

/// Seconds of `work` in `machine.repeat` measurements after a first call. Short work is called so
/// often that each measurement takes 20 ms.
std::vector<double> time_calls(const Machine& machine, const std::function<void()>& work);

/// CPU time in user mode of all threads of this process. Unlike wall time it hardly depends on the
/// machine's load.
double user_cpu_seconds();

/// The most bytes of tensors on `device` that `work` holds at once, beside those held before.
std::int64_t peak_bytes(c10::Device device, const std::function<void()>& work);

/// A row with the median, least and most of `seconds`, of which there is at least one, and the rate
/// if the number of floating-point operations is known.
Json timed_row(const std::string& name, std::vector<double> seconds, double flops = 0);

struct Profile {
  /// The operators or, on a GPU, the kernels and copies that any thread has launched, the longest
  /// first: name, calls, seconds without what they call in turn. On a CPU, convolutions are told
  /// apart by the shapes of their inputs.
  Json longest = Json::array();
  double seconds = 0;       ///< wall time, which includes the profiler's overhead
  double busy_seconds = 0;  ///< the part of it in which any of them ran, listed or not
};

/// Runs `work` once under LibTorch's profiler.
Profile profile_of(c10::Device device, const std::function<void()>& work);

/// Version, device, precision and threads, and what the libraries reach here on large, regular
/// work: a product of two square matrices, and conv3d 3x3x3 of 192 channels in channels_last_3d.
Json describe(const Machine& machine);

/// For people: a line of settings, then the tables.
std::string as_text(const Json& report);

}  // namespace oasis::bench
