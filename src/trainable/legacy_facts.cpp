#include "trainable/legacy_facts.h"

#include <fmt/format.h>

#include <cstdlib>
#include <limits>

namespace oasis::train {
namespace {

/// Releases up to 0.5.0 recorded only a degradation's name, "stage1" or "stage2". Returns the hash
/// of the parameter values that the name stood for in those releases, or 0 for any other name.
std::uint32_t released_values_hash(const std::string& name) {
  return name == "stage1" ? 0x6a396183 : name == "stage2" ? 0x9d20387c : 0;
}

}  // namespace

model::ModelOrigin origin_of(const model::ModelCard& card) {
  if (card.origin) return *card.origin;
  const auto says = [&card](const std::string& text) {
    return card.provenance.find(text) != std::string::npos;
  };
  model::ModelOrigin origin;
  if (const std::string lead = "trained by oasis-train: "; card.provenance.starts_with(lead)) {
    origin.step = std::strtoll(card.provenance.c_str() + lead.size(), nullptr, 10);
  }
  origin.inherits_name = (origin.step > 0 && says(" from " + card.name)) || says("; LoRA ") ||
                         says("; DiT imported") || says("; loaded and saved") ||
                         says("; trained by a user") || says("; decoder replaced");
  return origin;
}

std::int64_t legacy_ended_step(const std::filesystem::path& output) {
  // Old releases wrote report.html only when a run ended, so its date is that of the last end.
  const auto page = output / "report.html", best = output / "best/model.yaml";
  if (!exists(page)) return 0;
  const bool ended_after_best = exists(best) && last_write_time(page) >= last_write_time(best);
  return ended_after_best ? std::numeric_limits<std::int64_t>::max() : 1;
}

std::optional<ModelScore> derive_validation(TrainingState& state, const LoggedCurves& curves,
                                            std::optional<std::int64_t> best_step) {
  std::map<std::int64_t, std::map<std::string, double>> rows;
  for (const auto& [name, curve] : curves) {
    if (!name.starts_with("validation/")) continue;
    for (const auto& [step, value] : curve) rows[step][name] = value;
  }
  const std::string metric = selection_metric(state.best_metric, state.config);
  const bool is_distance = metric != "psnr" && metric != "ssim";
  const std::string key = "validation/" + state.best_metric + (is_distance ? "" : "_y");
  ValidationRecord& record = state.validation.emplace();
  std::optional<ModelScore> best;
  for (const auto& [step, row] : rows) {
    const double value = row.contains(key) ? row.at(key) : NAN;
    ModelScore score = make_score(step, metric, is_distance ? -value : value, row);
    if (!row.contains(key)) score.merits.erase(metric);
    if (step <= state.step) record.add(score);
    if (step == best_step && row.contains(key)) best = score;
  }
  // Reset the best PSNR gain over bicubic: releases up to 0.6.0 weighted flat crops differently, so
  // their value is not comparable.
  state.best_gain = TrainingState().best_gain;
  if (best || state.best_score == TrainingState().best_score) return best;
  return ModelScore{.step = best_step.value_or(state.step),
                    .metric = metric,
                    .merits = {{metric, state.best_score}},
                    .set = record.latest.value_or(ModelScore()).set};
}

std::string degradation_label(const DegradationRecord& degradation) {
  const auto& [name, hash] = degradation;
  return hash == released_values_hash(name) ? name : fmt::format("{} (values {:08x})", name, hash);
}

DegradationRecord legacy_degradation(std::string label, const std::string& config_text) {
  if (label.empty() && !config_text.empty()) {
    label = config::ConfigNode::parse(config_text, "state.json").text("degradation", "");
  }
  const std::string lead = " (values ";
  const std::size_t end = label.rfind(lead);
  if (end == std::string::npos) return {label, released_values_hash(label)};
  const auto hash = std::strtoul(label.c_str() + end + lead.size(), nullptr, 16);
  return {label.substr(0, end), static_cast<std::uint32_t>(hash)};
}

}  // namespace oasis::train
