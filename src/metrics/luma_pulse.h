#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace oasis::metrics {

/// Y = 0.299 R + 0.587 G + 0.114 B of a frame `[3, H, W]` in code values: `[H, W]` float64, not
/// rounded.
at::Tensor luma_of(const at::Tensor& frame);

/// The mean luma in code values over the pixels of `mask` (bool `[H, W]`), or over all if it is
/// undefined. The frame is `[3, H, W]` on the CPU, uint8 or float32 in [0, 1]. Each pixel is
/// rounded to 1/256 of a code value, which makes the sum exact for any number of threads.
double mean_luma(const at::Tensor& frame, const at::Tensor& mask = {});

/// Finds the pixels that do not change, from one frame of the reference after another.
class StaticRegion {
 public:
  /// Takes frames as `mean_luma` does, all of one size.
  void add(const at::Tensor& frame);

  /// bool `[H, W]`: the luma's standard deviation over time (population) is at most `threshold`.
  at::Tensor mask(double threshold) const;

 private:
  std::int64_t frames_ = 0;
  at::Tensor mean_;
  at::Tensor squares_;  // sum of squared distances from the mean
};

/// How a curve of mean luma pulses, its least-squares line taken off.
struct LumaPulse {
  double deviation = 0;           ///< standard deviation about the line
  std::vector<double> amplitude;  ///< per period: of a cosine over whole periods
};

/// `periods` in frames, 2 or more.
LumaPulse analyse_pulse(const std::vector<double>& mean_luma, const std::vector<double>& periods);

/// The amplitudes of `analyse_pulse` at 0, 1, 2, ... periods in the whole curve.
std::vector<double> pulse_spectrum(const std::vector<double>& mean_luma);

}  // namespace oasis::metrics
