#include "checkpoint/scaled_weights.h"

#include <ATen/ATen.h>

#include <utility>
#include <vector>

#include "checkpoint/strict_json.h"

namespace oasis::checkpoint {
namespace {

bool is_scale_of(const at::Tensor& scale, const at::Tensor& weight) {
  const bool per_row = weight.dim() > 0 && scale.dim() > 0 && scale.size(0) == weight.size(0) &&
                       scale.numel() == weight.size(0);
  return c10::isFloat8Type(weight.scalar_type()) && scale.is_floating_point() &&
         (scale.numel() == 1 || per_row) && scale.to(at::kFloat).isfinite().all().item<bool>();
}

}  // namespace

ScaledWeights::ScaledWeights(StateDict tensors, const std::string& what) {
  bool marked = false;
  for (auto& [name, tensor] : tensors) {
    const std::size_t last = name.rfind('.') + 1;  // 0 if the name has no dot
    const std::string part = name.substr(last);
    if (part == "scale_weight" || part == "weight_scale") {
      if (!scales_.emplace(name.substr(0, last) + "weight", tensor).second) {
        throw unreadable(what, "'{}' is the second scale of its layer", name);
      }
    } else if (part == "scaled_fp8") {
      marked = true;
    } else if (part != "scale_input" && part != "input_scale" && part != "comfy_quant") {
      // The three skipped entries are only for fp8 matmuls and do not affect the weights' values.
      stored_.emplace(name, std::move(tensor));
    }
  }
  for (const auto& [name, scale] : scales_) {
    const auto weight = stored_.find(name);
    if (weight != stored_.end() && is_scale_of(scale, weight->second)) continue;
    throw unreadable(what,
                     "'{}' is quantised in an unsupported way: use an fp8 file with one finite "
                     "scale for each tensor or row, or an unquantised one",
                     name);
  }
  for (const auto& [name, tensor] : stored_) {
    if ((marked || !scales_.empty()) && tensor.dim() == 2 &&
        c10::isFloat8Type(tensor.scalar_type()) && !scales_.contains(name)) {
      throw unreadable(what, "the scale of '{}' is missing: download the file again", name);
    }
  }
}

at::Tensor ScaledWeights::value(const std::string& name) const {
  const at::Tensor& weight = stored_.at(name);
  const auto scale = scales_.find(name);
  if (scale == scales_.end()) return weight;
  std::vector<std::int64_t> shape(static_cast<std::size_t>(weight.dim()), 1);
  if (!shape.empty()) shape.front() = -1;
  return weight.to(at::kFloat).mul_(scale->second.to(at::kFloat).reshape(shape));
}

LazyWeights ScaledWeights::values() const {
  StateDict layout = stored_;
  for (const auto& entry : scales_) {
    layout[entry.first] = at::empty(stored_.at(entry.first).sizes(), at::kMeta);
  }
  return {layout, [*this](const std::string& name) { return value(name); }};
}

}  // namespace oasis::checkpoint
