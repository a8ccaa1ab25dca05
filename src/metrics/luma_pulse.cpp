#include "metrics/luma_pulse.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <cmath>
#include <complex>
#include <numbers>
#include <numeric>

#include "core/luma.h"

namespace oasis::metrics {
namespace {

// `values` minus their least-squares line over the index.
std::vector<double> detrend(const std::vector<double>& values) {
  const auto count = static_cast<double>(values.size());
  const double mean = std::accumulate(values.begin(), values.end(), 0.0) / count;
  double covariance = 0;
  double variance = 0;
  for (std::size_t t = 0; t < values.size(); ++t) {
    const double time = static_cast<double>(t) - (count - 1) / 2;
    covariance += time * (values[t] - mean);
    variance += time * time;
  }
  const double slope = variance > 0 ? covariance / variance : 0.0;
  std::vector<double> rest(values.size());
  for (std::size_t t = 0; t < values.size(); ++t) {
    rest[t] = values[t] - mean - slope * (static_cast<double>(t) - (count - 1) / 2);
  }
  return rest;
}

double amplitude_at(const std::vector<double>& rest, double period) {
  std::complex<double> sum = 0;
  for (std::size_t t = 0; t < rest.size(); ++t) {
    sum += rest[t] * std::polar(1.0, -2 * std::numbers::pi * static_cast<double>(t) / period);
  }
  return (period == 2 ? 1.0 : 2.0) * std::abs(sum) / static_cast<double>(rest.size());
}

}  // namespace

at::Tensor luma_of(const at::Tensor& frame) {
  const at::Tensor rgb = frame.to(at::kDouble);
  return bt601_luma(rgb, 0);
}

void StaticRegion::add(const at::Tensor& luma) {
  if (frames_++ == 0) {
    mean_ = luma.clone();
    squares_ = at::zeros_like(luma);
    return;
  }
  const at::Tensor step = luma - mean_;
  mean_ += step / static_cast<double>(frames_);
  squares_ += step * (luma - mean_);
}

at::Tensor StaticRegion::mask(double threshold) const {
  return (squares_ / static_cast<double>(frames_)).sqrt() <= threshold;
}

LumaPulse analyse_pulse(const std::vector<double>& mean_luma, const std::vector<double>& periods) {
  const std::vector<double> rest = detrend(mean_luma);
  const double squares = std::inner_product(rest.begin(), rest.end(), rest.begin(), 0.0);
  LumaPulse pulse;
  pulse.deviation = std::sqrt(squares / static_cast<double>(rest.size()));
  for (const double period : periods) pulse.amplitude.push_back(amplitude_at(rest, period));
  return pulse;
}

}  // namespace oasis::metrics
