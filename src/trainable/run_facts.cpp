#include "trainable/run_facts.h"

#include <nlohmann/json.hpp>

#include "core/metric_value.h"

namespace oasis::train {

bool ValidationSet::matches(const ValidationSet& other) const {
  const auto differ = [](double a, double b) { return std::abs(a - b) > 1e-4; };
  return identity == other.identity && !differ(bicubic_psnr, other.bicubic_psnr) &&
         !differ(bicubic_sharpness, other.bicubic_sharpness);
}

double ModelScore::merit(const std::string& name) const {
  return merits.contains(name) && !std::isnan(merits.at(name)) ? merits.at(name) : -HUGE_VAL;
}

double ModelScore::value(const std::string& name) const {
  if (values.contains(name)) return values.at(name);
  if (!merits.contains(name)) return NAN;
  return (name == "psnr" || name == "ssim" ? 1 : -1) * merits.at(name);
}

double ModelScore::fixed_value(const std::string& name) const {
  return fixed_values.contains(name) ? fixed_values.at(name) : NAN;
}

bool ModelScore::is_comparable(const ModelScore& other, const std::string& name) const {
  // This is positive if higher is better, and negative if lower is better.
  const auto direction = [&name](const ModelScore& score) {
    return score.values.contains(name) ? score.values.at(name) * score.merit(name) : 0;
  };
  const bool is_reversed = direction(*this) * direction(other) < 0;
  return set.matches(other.set) && !is_reversed &&
         !metric_values_differ(fixed_value(name), other.fixed_value(name));
}

ModelScore make_score(std::int64_t step, const std::string& metric, double merit,
                      const std::map<std::string, double>& row) {
  const auto value = [&row](const std::string& name) {
    const auto found = row.find("validation/" + name);
    return found == row.end() ? NAN : found->second;
  };
  ModelScore score{.step = step,
                   .metric = metric,
                   .merits = {{"psnr", value("psnr_y")}, {"ssim", value("ssim_y")}},
                   .gain_db = value("gain_db"),
                   .weight = value("weight"),
                   .set = {value("psnr_y") - value("gain_db"), value("sharpness_bicubic")}};
  score.merits[metric] = merit;
  return score;
}

ScoreHistory ValidationRecord::of_set(const std::string& name) const {
  return test_sets.contains(name) ? test_sets.at(name) : ScoreHistory();
}

void ScoreHistory::add(const ModelScore& score) {
  if (score.step == 0) start = score;
  if (latest && !latest->set.matches(score.set)) same_set_since = score.step;
  latest = score;
}

void to_json(nlohmann::ordered_json& json, const ModelScore& score) {
  json = {{"step", score.step},
          {"metric", score.metric},
          {"merits", score.merits},
          {"gain_db", score.gain_db},
          {"weight", score.weight},
          {"bicubic_psnr", score.set.bicubic_psnr},
          {"bicubic_sharpness", score.set.bicubic_sharpness}};
  if (score.set.identity.empty()) return;
  json["set_identity"] = score.set.identity;
  json["values"] = score.values;
  if (!score.fixed_values.empty()) json["fixed_values"] = score.fixed_values;
}

void from_json(const nlohmann::ordered_json& json, ModelScore& score) {
  const auto number = [](const nlohmann::ordered_json& value) {
    return value.is_null() ? NAN : value.get<double>();
  };
  score.step = json.at("step");
  score.metric = json.at("metric");
  for (const auto& item : json.at("merits").items())
    score.merits[item.key()] = number(item.value());
  score.gain_db = number(json.at("gain_db"));
  score.weight = number(json.at("weight"));
  score.set = {number(json.at("bicubic_psnr")), number(json.at("bicubic_sharpness")),
               json.value("set_identity", "")};
  if (json.contains("fixed_values")) {
    for (const auto& item : json.at("fixed_values").items())
      score.fixed_values[item.key()] = number(item.value());
  }
  if (!json.contains("values")) return;
  for (const auto& item : json.at("values").items())
    score.values[item.key()] = number(item.value());
}

void to_json(nlohmann::ordered_json& json, const ScoreHistory& record) {
  json["same_set_since"] = record.same_set_since;
  if (record.start) json["start"] = *record.start;
  if (record.latest) json["latest"] = *record.latest;
}

void from_json(const nlohmann::ordered_json& json, ScoreHistory& record) {
  record.same_set_since = json.at("same_set_since");
  if (json.contains("start")) record.start = json.at("start").get<ModelScore>();
  if (json.contains("latest")) record.latest = json.at("latest").get<ModelScore>();
}

void to_json(nlohmann::ordered_json& json, const ValidationRecord& record) {
  to_json(json, static_cast<const ScoreHistory&>(record));
  if (!record.test_sets.empty()) json["test_sets"] = record.test_sets;
}

void from_json(const nlohmann::ordered_json& json, ValidationRecord& record) {
  from_json(json, static_cast<ScoreHistory&>(record));
  if (json.contains("test_sets")) json.at("test_sets").get_to(record.test_sets);
}

}  // namespace oasis::train
