#include "train/run/validation_history.h"

#include <algorithm>
#include <cmath>

namespace oasis::train {
namespace {

/// The tolerance for comparing bicubic's scores, which allows for rounding on another machine. It
/// applies to PSNR in dB and to relative sharpness.
constexpr double kSameBaseline = 1e-4;

/// Returns the last step whose value differs from the one before, or 0.
std::int64_t last_change(const Curve& curve) {
  for (std::size_t i = curve.size(); i > 1; --i) {
    if (std::abs(curve[i - 1].second - curve[i - 2].second) > kSameBaseline) {
      return curve[i - 1].first;
    }
  }
  return 0;
}

}  // namespace

std::int64_t comparable_since(std::map<std::string, Curve> curves) {
  const Curve& gains = curves["validation/gain_db"];
  const std::map<std::int64_t, double> gain_at(gains.begin(), gains.end());
  Curve bicubic_psnr;
  for (const auto& [step, psnr] : curves["validation/psnr_y"]) {
    const auto gain = gain_at.find(step);
    if (gain != gain_at.end() && std::isfinite(psnr - gain->second)) {
      bicubic_psnr.emplace_back(step, psnr - gain->second);
    }
  }
  return std::max(last_change(bicubic_psnr), last_change(curves["validation/sharpness_bicubic"]));
}

}  // namespace oasis::train
