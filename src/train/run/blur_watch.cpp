#include "train/run/blur_watch.h"

#include <fmt/format.h>

#include <cmath>
#include <cstdint>

namespace oasis::train {
namespace {

constexpr int kBlurIntervals = 3;  ///< between validations, all of which must show the signs
constexpr double kBlurWarpRatio = 0.5;
constexpr double kStalledSharpness = 1.01;

double sum_of_steps(const Curve& curve, std::int64_t after, std::int64_t until) {
  double sum = 0;
  for (const auto& [step, value] : curve) {
    if (step > after && step <= until && std::isfinite(value)) sum += value;
  }
  return sum;
}

}  // namespace

std::string describe_blur(std::map<std::string, Curve> curves, const LossConfig& loss) {
  const Curve& sharpness = curves["validation/sharpness"];
  if (loss.warp == 0 || std::ssize(sharpness) <= kBlurIntervals) return {};
  const auto last = sharpness.end() - 1, first = last - kBlurIntervals;
  if (!(last->second < kStalledSharpness * first->second)) return {};
  for (auto from = first; from != last; ++from) {
    const auto sum = [&](const char* name) {
      return sum_of_steps(curves[name], from->first, (from + 1)->first);
    };
    if (sum("loss/warp") >= kBlurWarpRatio * sum("loss/warp_truth")) return {};
  }
  const bool sums = loss.warp_options.reduction == losses::PairReduction::sum_pairs;
  return fmt::format(
      "the model seems to blur: since step {}, loss/warp has stayed far below loss/warp_truth, and "
      "validation/sharpness went from {:.2f} to {:.2f}. Try --resume --set {} (docs/training.md, "
      "\"If the model blurs\")",
      first->first, first->second, last->second,
      sums ? "loss.warp_reduction=mean_pairs" : fmt::format("loss.warp={:.2g}", loss.warp / 3));
}

}  // namespace oasis::train
