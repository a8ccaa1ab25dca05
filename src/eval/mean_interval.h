#pragma once

#include <vector>

namespace oasis::eval {

/// A mean and its 95% confidence interval.
struct Interval {
  double mean = 0;
  double low = 0;
  double high = 0;
};

/// Returns the sample standard deviation, with n - 1. It is NaN for fewer than two values.
double standard_deviation(const std::vector<double>& values);

/// Returns the interval of Student's t. The bounds are NaN for one value, and the mean too for
/// none.
Interval mean_interval(const std::vector<double>& values);

}  // namespace oasis::eval
