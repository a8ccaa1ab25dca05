#include "eval/mean_interval.h"

#include <cmath>
#include <numbers>

#include "oasis/eval/protocol.h"

namespace oasis::eval {
namespace {

/// Returns P(|T| < sqrt(degrees) tan(angle)) for Student's T, by its finite series in cos(angle).
double central_probability(double angle, int degrees) {
  const bool odd = degrees % 2 == 1;
  const double cosine = std::cos(angle);
  double sum = 0, term = std::sin(angle) * (odd ? cosine : 1);
  for (int k = odd ? 3 : 2; k <= degrees; k += 2) {
    sum += term;
    term *= cosine * cosine * (k - 1) / k;
  }
  return odd ? (angle + sum) * 2 / std::numbers::pi : sum;
}

/// Returns the 97.5% quantile of Student's t, by bisection.
double t_quantile(int degrees) {
  double low = 0, high = std::numbers::pi / 2;
  while (high - low > 1e-14) {
    const double middle = (low + high) / 2;
    (central_probability(middle, degrees) < 0.95 ? low : high) = middle;
  }
  return std::sqrt(degrees) * std::tan(low);
}

}  // namespace

double standard_deviation(const std::vector<double>& values) {
  if (values.size() < 2) return std::nan("");
  const double mean = mean_score(values, -1);
  double squares = 0;
  for (const double value : values) squares += (value - mean) * (value - mean);
  return std::sqrt(squares / static_cast<double>(values.size() - 1));
}

Interval mean_interval(const std::vector<double>& values) {
  const int count = static_cast<int>(values.size());
  const double none = std::nan(""), mean = count == 0 ? none : mean_score(values, -1);
  if (count < 2) return {mean, none, none};
  const double margin = t_quantile(count - 1) * standard_deviation(values) / std::sqrt(count);
  return {mean, mean - margin, mean + margin};
}

}  // namespace oasis::eval
