#include "eval/display_text.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "eval/metric.h"

namespace oasis::eval {
namespace {

struct Rewording {
  std::string_view stored;
  std::string_view shown;
};

constexpr Rewording kRewordings[] = {
    // Protocol lines.
    {"pairs: by name without extension; frames one to one from the first",
     "pairing: clips by name without extension, frames by number"},
    {"sizes and lengths:", "size or length mismatch:"},
    {"refused where they differ", "refused"},
    {"cut to what both have, the middle", "cropped to the common frames and size, centred"},
    {"cut to what both have, the top left", "cropped to the common frames and size, top left"},
    {"deeper ones as float", "higher bit depths kept as float"},
    {"files without a colour matrix:", "untagged colour matrix:"},
    {"as OpenCV takes them", "as in OpenCV"},
    {"pixels cut for metrics with a reference", "pixels cropped for full-reference metrics"},
    {"1e-8 added to the error, equal frames have 80 dB",
     "1e-8 added to the MSE, identical frames score 80 dB"},
    {"equal frames have infinitely many dB", "identical frames score infinity"},
    {"contrast term not below 0", "contrast term clamped at 0"},
    {"nothing rounded or clamped", "no rounding or clamping"},
    {"pictures in [-1, 1]", "RGB in [-1, 1]"},
    {"patches and frames in the middle", "centre patches and frames"},
    {" draw from seed", " sampling with seed"},
    {" draws from seed", " samplings with seed"},
    {"flow by DIS", "DIS flow"},
    {"flow by RAFT of", "RAFT flow with"},
    {"printed times 1000", "multiplied by 1000"},
    // Metric definitions.
    {"each frame's mean difference taken off", "each frame's mean difference subtracted"},
    {"mean over frames of the frames' dB", "mean of the per-frame dB values"},
    {"infinite for equal frames", "infinite for identical frames"},
    {"window 11x11 of sigma 1.5", "11x11 Gaussian window with sigma 1.5"},
    {"change of the mean colour over the whole clip by its straight line, against the reference's "
     "where there is one",
     "linear trend of the mean colour over the clip, relative to the reference if there is one"},
    {"about its straight line", "around its linear trend"},
    {"amplitude of the same at", "amplitude of the luma pulse at"},
    {"mean length of the luma's gradient", "mean luma gradient magnitude"},
};

}  // namespace

std::string display_text(std::string stored) {
  for (const Rewording& phrase : kRewordings) {
    for (std::size_t found = stored.find(phrase.stored); found != std::string::npos;
         found = stored.find(phrase.stored, found + phrase.shown.size())) {
      stored.replace(found, phrase.stored.size(), phrase.shown);
    }
  }
  return stored;
}

std::vector<MissingMetric> omitted_metrics(const EvaluationResult& result) {
  std::vector<MissingMetric> missing = result.missing;
  if (std::ranges::count(result.metrics, kEwarpByDis, &MetricInfo::key) == 0) return missing;
  std::erase_if(missing, [](const MissingMetric& metric) { return metric.key == "ewarp"; });
  return missing;
}

}  // namespace oasis::eval
