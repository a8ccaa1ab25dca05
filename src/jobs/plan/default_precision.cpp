#include "jobs/plan/default_precision.h"

#include <algorithm>

#include "core/precision.h"
#include "infer/run/models.h"

namespace oasis::jobs {

c10::ScalarType default_precision(const std::string& model, std::optional<double> denoise,
                                  c10::Device device) {
  const c10::ScalarType usual = precision_from("", device);
  if (!device.is_cuda() || usual != c10::kFloat) return usual;
  const auto is_per_frame = [](const auto& folder) { return !folder.card.network.empty(); };
  return std::ranges::all_of(infer::find_models(model, denoise), is_per_frame) ? c10::kHalf : usual;
}

}  // namespace oasis::jobs
