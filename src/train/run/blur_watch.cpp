#include "train/run/blur_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace oasis::train {
namespace {

/// The trainer warns of blur only after this many validations in a row have shown signs of it.
constexpr int kBlurIntervals = 3;
constexpr double kBlurWarpRatio = 0.5;
constexpr double kBlurSharpnessRatio = 0.85;  ///< relative to the sharpness of bicubic upscaling
constexpr double kStalledSharpness = 1.01;

double sum_of_steps(const Curve& curve, std::int64_t after, std::int64_t until) {
  double sum = 0;
  for (const auto& [step, value] : curve) {
    if (step > after && step <= until && std::isfinite(value)) sum += value;
  }
  return sum;
}

}  // namespace

std::string describe_blur(std::map<std::string, Curve> curves, const LossConfig& loss,
                          std::int64_t same_set_since) {
  Curve& sharpness = curves["validation/sharpness"];
  // Step 0 is the start model, whose sharpness says nothing about the losses of this run.
  const std::int64_t since = std::max<std::int64_t>(same_set_since, 1);
  std::erase_if(sharpness, [since](const auto& point) { return point.first < since; });
  if (loss.warp == 0 || std::ssize(sharpness) <= kBlurIntervals) return {};
  const auto last = sharpness.end() - 1, first = last - kBlurIntervals;
  if (!(last->second < kStalledSharpness * first->second)) return {};
  bool too_smooth = true, too_soft = true;
  for (auto from = first; from != last; ++from) {
    const auto sum = [&](const char* name) {
      return sum_of_steps(curves[name], from->first, (from + 1)->first);
    };
    too_smooth &= sum("loss/warp") < kBlurWarpRatio * sum("loss/warp_truth");
    // Require a PSNR below bicubic's too, since mere denoising also lowers the sharpness.
    too_soft &=
        sum("validation/sharpness") < kBlurSharpnessRatio * sum("validation/sharpness_bicubic") &&
        sum("validation/gain_db") < 0;
  }
  if (!too_smooth && !too_soft) return {};
  return fmt::format(
      "the model seems to blur: since step {}, {}, and "
      "validation/sharpness went from {:.2f} to {:.2f}. Try --resume --set loss.warp={:.2g} "
      "(docs/runs.md, "
      "\"If the model blurs\")",
      first->first,
      too_smooth ? "loss/warp has stayed far below loss/warp_truth"
                 : "its sharpness and PSNR have stayed below those of bicubic",
      first->second, last->second, loss.warp / 3);
}

}  // namespace oasis::train
