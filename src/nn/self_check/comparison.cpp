#include "nn/self_check/comparison.h"

#include <fmt/format.h>

#include <cmath>
#include <limits>
#include <span>

namespace oasis::nn::self_check {
namespace {

double relative_tolerance(at::ScalarType dtype) {
  if (dtype == at::kBFloat16) return 8 * 0x1p-8;
  return dtype == at::kHalf ? 8 * 0x1p-11 : 1e-4;
}

std::span<const double> elements_of(const at::Tensor& contiguous) {
  return {contiguous.const_data_ptr<double>(), static_cast<std::size_t>(contiguous.numel())};
}

double rms_of_finite(std::span<const double> values) {
  double squares = 0;
  double count = 0;
  for (const double value : values) {
    if (!std::isfinite(value)) continue;
    squares += value * value;
    ++count;
  }
  return count > 0 ? std::sqrt(squares / count) : 0;
}

/// Finds the element with the largest error relative to its tolerance, which is `absolute` +
/// `relative` * (the expected magnitude + the RMS of `expected`).
Deviation worst_element(const at::Tensor& found, const at::Tensor& expected, double relative,
                        double absolute) {
  constexpr double infinite = std::numeric_limits<double>::infinity();
  if (found.sizes() != expected.sizes()) return {infinite, "the result has the wrong shape"};
  const at::Tensor found_wide = found.to(at::kDouble).contiguous();
  const at::Tensor expected_wide = expected.to(at::kDouble).contiguous();
  const auto values = elements_of(found_wide);
  const auto exact = elements_of(expected_wide);
  const double rms = rms_of_finite(exact);
  double worst_ratio = 0;
  std::size_t worst = 0;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (values[i] == exact[i]) continue;
    const double tolerance = absolute + relative * (std::abs(exact[i]) + rms);
    double ratio = std::abs(values[i] - exact[i]) / tolerance;
    if (std::isnan(ratio)) ratio = infinite;
    if (ratio <= worst_ratio) continue;
    worst_ratio = ratio;
    worst = i;
  }
  if (worst_ratio == 0) return {};
  return {worst_ratio, fmt::format("element {} is {:.6g} instead of {:.6g}", worst, values[worst],
                                   exact[worst])};
}

}  // namespace

Deviation compare(const at::Tensor& found, const at::Tensor& expected) {
  return worst_element(found, expected, relative_tolerance(found.scalar_type()), 0);
}

Deviation compare_within(const at::Tensor& found, const at::Tensor& expected, double tolerance) {
  return worst_element(found, expected, 0, tolerance);
}

}  // namespace oasis::nn::self_check
