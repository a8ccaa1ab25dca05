#include "metrics/luma_pulse.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>

#include <atomic>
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

/// Calls `visit(begin, end, luma)` in parallel for ranges of pixels; `luma(i)` is in code values.
template <typename Visit>
void visit_luma(const at::Tensor& frame, const Visit& visit) {
  const at::Tensor planes = frame.contiguous();
  const std::int64_t pixels = planes.numel() / 3;
  const auto run = [&](const auto* rgb, auto scale) {
    at::parallel_for(0, pixels, /*grain_size=*/32768, [&](std::int64_t begin, std::int64_t end) {
      visit(begin, end, [=](std::int64_t i) {
        return kLumaRed * (rgb[i] * scale) + kLumaGreen * (rgb[pixels + i] * scale) +
               kLumaBlue * (rgb[2 * pixels + i] * scale);
      });
    });
  };
  if (planes.scalar_type() == at::kByte) {
    run(planes.const_data_ptr<std::uint8_t>(), 1.0);
  } else {
    run(planes.const_data_ptr<float>(), 255.0F);
  }
}

}  // namespace

at::Tensor luma_of(const at::Tensor& frame) {
  const at::Tensor rgb = frame.to(at::kDouble);
  return bt601_luma(rgb, 0);
}

double mean_luma(const at::Tensor& frame, const at::Tensor& mask) {
  constexpr double steps = 256;
  const bool* selected = mask.defined() ? mask.const_data_ptr<bool>() : nullptr;
  std::atomic<std::int64_t> total = 0, pixels = 0;
  visit_luma(frame, [&](std::int64_t begin, std::int64_t end, const auto luma) {
    std::int64_t sum = 0, count = 0;
    for (std::int64_t i = begin; i < end; ++i) {
      if (selected != nullptr && !selected[i]) continue;
      sum += static_cast<std::int64_t>(luma(i) * steps + 0.5);
      ++count;
    }
    total += sum;
    pixels += count;
  });
  return static_cast<double>(total) / static_cast<double>(pixels) / steps;
}

void StaticRegion::add(const at::Tensor& frame) {
  if (frames_++ == 0) {
    mean_ = at::zeros(frame.sizes().slice(1), at::kDouble);
    squares_ = at::zeros_like(mean_);
  }
  double* mean = mean_.mutable_data_ptr<double>();
  double* squares = squares_.mutable_data_ptr<double>();
  const auto frames = static_cast<double>(frames_);
  visit_luma(frame, [=](std::int64_t begin, std::int64_t end, const auto luma) {
    for (std::int64_t i = begin; i < end; ++i) {
      const double value = luma(i), step = value - mean[i];
      mean[i] += step / frames;
      squares[i] += step * (value - mean[i]);
    }
  });
}

at::Tensor StaticRegion::mask(double threshold) const {
  return (squares_ / static_cast<double>(frames_)).sqrt_() <= threshold;
}

LumaPulse analyse_pulse(const std::vector<double>& mean_luma, const std::vector<double>& periods) {
  const std::vector<double> rest = detrend(mean_luma);
  const double squares = std::inner_product(rest.begin(), rest.end(), rest.begin(), 0.0);
  LumaPulse pulse;
  pulse.deviation = std::sqrt(squares / static_cast<double>(rest.size()));
  for (const double period : periods) pulse.amplitude.push_back(amplitude_at(rest, period));
  return pulse;
}

std::vector<double> pulse_spectrum(const std::vector<double>& mean_luma) {
  const at::Tensor amplitudes = at::fft_rfft(at::tensor(detrend(mean_luma), at::kDouble)).abs() *
                                (2 / static_cast<double>(mean_luma.size()));
  const double* first = amplitudes.const_data_ptr<double>();
  std::vector<double> spectrum(first, first + amplitudes.numel());
  spectrum.front() = 0;
  if (mean_luma.size() % 2 == 0)
    spectrum.back() /= 2;  // The Nyquist frequency has no mirror image.
  return spectrum;
}

}  // namespace oasis::metrics
