#include "trainable/merged_adapters.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <random>
#include <sstream>
#include <string>
#include <string_view>

#include "model/model_files.h"

namespace oasis::train {
namespace {

using Projection = MergedAdapters::Projection;

constexpr const char* kAdaptersKey = "merged_loras";
constexpr const char* kBaseKey = "merged_into";
constexpr std::int64_t kProjections = std::tuple_size_v<Projection>;

/// The relative error up to which two LoRA weight updates count as equal. Rounding a LoRA file to
/// bf16 causes an error of about 0.0023.
constexpr double kRoundingError = 0.02;

/// Returns a `[rows, kProjections]` matrix whose entries are randomly 1 or -1. The LoRA
/// fingerprints that are computed with it are stored in model files, so the generated values must
/// never change.
at::Tensor random_signs(std::int64_t rows, std::mt19937& random) {
  at::Tensor signs = at::empty({rows, kProjections}, at::kFloat);
  float* sign = signs.mutable_data_ptr<float>();
  for (std::int64_t row = 0; row < rows; ++row) {
    const auto bits = random();
    for (int bit = 0; bit < kProjections; ++bit) *sign++ = (bits >> bit & 1U) != 0 ? 1.0F : -1.0F;
  }
  return signs;
}

/// Returns a fingerprint of a LoRA's weight update B A. Each of its 32 entries is u^T (B A) v,
/// summed over all layers, for fixed random sign vectors u and v.
Projection project_update(const model::DitLora& lora) {
  constexpr std::string_view kFactorA = "lora_A.weight";
  at::Tensor sums = at::zeros({kProjections}, at::kDouble);
  for (const auto& [name, a] : lora.factors) {
    if (!name.ends_with(kFactorA)) continue;
    const std::string layer = name.substr(0, name.size() - kFactorA.size());
    const auto b = lora.factors.find(layer + "lora_B.weight");
    // A malformed layer is rejected later, when the LoRA is merged.
    if (b == lora.factors.end() || b->second.size(1) != a.size(0)) continue;
    std::seed_seq seed(layer.begin(), layer.end());
    std::mt19937 random(seed);
    const at::Tensor right = a.to(at::kFloat).mm(random_signs(a.size(1), random));
    const at::Tensor left =
        b->second.to(at::kFloat).t().mm(random_signs(b->second.size(0), random));
    sums += (left.to(at::kDouble) * right).sum(0);
  }
  sums *= lora.scale();
  Projection projection{};
  std::copy_n(sums.const_data_ptr<double>(), kProjections, projection.begin());
  return projection;
}

double dot_of(const Projection& a, const Projection& b) {
  return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}

double norm_of(const Projection& a) { return std::sqrt(dot_of(a, a)); }

/// Returns the norm of `a - factor * b`.
double distance_of(Projection a, double factor, const Projection& b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] -= factor * b[i];
  return norm_of(a);
}

bool is_same_update(const Projection& a, const Projection& b) {
  return distance_of(a, 1, b) <= kRoundingError * norm_of(a);
}

/// Returns the factor f for which `known` equals f * `update` within rounding, or 0 if there is
/// none.
double factor_of(const Projection& known, const Projection& update) {
  const double factor = dot_of(known, update) / dot_of(update, update), norm = norm_of(known);
  // Allow a larger relative error if `known` is much smaller than `update`. When releases up to
  // 0.13.0 lowered a merged LoRA's strength, they stored `known` with the rounding error of the
  // full-strength update.
  const double allowed = std::clamp(0.005 * norm_of(update), kRoundingError * norm, 0.1 * norm);
  return distance_of(known, factor, update) <= allowed ? factor : 0;
}

}  // namespace

MergedAdapters::MergedAdapters(const checkpoint::SafetensorsMetadata& metadata,
                               const std::string& prefix) {
  if (const auto found = metadata.find(prefix + kAdaptersKey); found != metadata.end()) {
    base.clear();  // Releases up to 0.12.0 did not record the base, so it may be unknown.
    std::istringstream numbers(found->second);
    for (Projection update{}; numbers;) {
      for (double& value : update) numbers >> value;
      if (numbers) updates_.push_back(update);
    }
  }
  if (metadata.contains(prefix + kBaseKey)) base = metadata.at(prefix + kBaseKey);
}

MergedAdapters::MergedAdapters(const model::ModelFolder& model, const std::string& name)
    : MergedAdapters(read_metadata(model, name), "") {
  const char* adapter =
      name == "dit_ema.safetensors" ? "dit_lora_ema.safetensors" : "dit_lora.safetensors";
  if (!has_file(model, adapter)) return;
  const model::DitLora lora = read_adapter(model, adapter);
  if (base == kOwnBase) base = lora.base;
  add(lora, 1);
}

double MergedAdapters::strength_of(const model::DitLora& lora) const {
  if (updates_.empty()) return 0;
  const Projection update = project_update(lora);
  for (const Projection& known : updates_) {
    if (const double factor = factor_of(known, update); factor != 0) return factor;
  }
  return 0;
}

bool MergedAdapters::lists(const Projection& update) const {
  return std::ranges::any_of(
      updates_, [&](const Projection& known) { return is_same_update(known, update); });
}

bool MergedAdapters::contains_rather(const model::DitLora& lora,
                                     const model::DitLora& other) const {
  const Projection update = project_update(lora), rival = project_update(other);
  return lists(update) || std::ranges::any_of(updates_, [&](const Projection& known) {
           return factor_of(known, update) != 0 && factor_of(known, rival) == 0;
         });
}

bool MergedAdapters::matches(const MergedAdapters& other) const {
  return (base == other.base || base.empty() || other.base.empty()) &&
         std::ranges::is_permutation(updates_, other.updates_, is_same_update);
}

void MergedAdapters::add(const model::DitLora& lora, double strength) {
  Projection update = project_update(lora);
  const auto opposite = std::ranges::find_if(
      updates_, [&](const Projection& known) { return factor_of(known, update) * strength < 0; });
  if (opposite == updates_.end()) {
    for (double& value : update) value *= strength;
    if (norm_of(update) > 0) updates_.push_back(update);
    return;
  }
  // The new merge weakens a LoRA that is already listed. Scale its stored fingerprint instead of
  // subtracting `update`, which would leave a residue if the two LoRA files were rounded
  // differently.
  const double left = 1 + strength / factor_of(*opposite, update);
  for (double& value : *opposite) value *= left;
  if (std::abs(left) <= kRoundingError) updates_.erase(opposite);
}

void MergedAdapters::include(const MergedAdapters& other) {
  for (const Projection& update : other.updates_) {
    if (!lists(update)) updates_.push_back(update);
  }
}

void MergedAdapters::record_in(checkpoint::SafetensorsMetadata& metadata,
                               const std::string& prefix) const {
  for (const char* key : {kAdaptersKey, kBaseKey}) metadata.erase(prefix + key);
  if (!empty() || base != kOwnBase) metadata[prefix + kBaseKey] = base;
  for (const Projection& update : updates_) {
    metadata[prefix + kAdaptersKey] += fmt::format("{:.4g} ", fmt::join(update, " "));
  }
}

bool is_same_lora(const model::DitLora& a, const model::DitLora& b) {
  return is_same_update(project_update(a), project_update(b));
}

}  // namespace oasis::train
