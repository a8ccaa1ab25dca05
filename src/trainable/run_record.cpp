#include "trainable/run_record.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "core/files/json_file.h"
#include "core/files/write_file.h"
#include "oasis/core/log.h"

namespace oasis::train {
namespace {

constexpr std::array kVerdictNames = {"better", "inconclusive", "best_is_better", "not_better"};

std::optional<StartComparison> comparison_from(const nlohmann::json& json) {
  if (json.is_null()) return std::nullopt;
  const auto* name =
      std::find(kVerdictNames.begin(), kVerdictNames.end(), json.at("verdict").get<std::string>());
  if (name == kVerdictNames.end()) throw Error("its verdict is unknown");
  const auto score = [&json](const char* key) {
    return json.at(key).is_null() ? NAN : json.at(key).get<double>();
  };
  return StartComparison{static_cast<Verdict>(name - kVerdictNames.begin()),
                         json.at("metric"),
                         score("start"),
                         score("final"),
                         json.at("recommended"),
                         json.at("failed")};
}

nlohmann::json record_json(const RunRecord& record) {
  nlohmann::json json = {{"format", 1}, {"result", result_json(record.result)}};
  if (record.ended_step) json["ended_step"] = *record.ended_step;
  if (record.config) json["config"] = *record.config;
  if (!record.settings.empty()) json["settings"] = record.settings;
  if (!record.training_set.empty()) json["training_set"] = record.training_set;
  if (!record.degradation.empty()) json["degradation_settings"] = record.degradation;
  if (record.start) json["start"] = *record.start;
  if (!record.written.empty()) json["written"] = record.written;
  if (!record.paper.empty()) json["paper"] = record.paper;
  return json;
}

}  // namespace

RunRecord read_run_record(const std::filesystem::path& output) {
  RunRecord record;
  try {
    if (!exists(output / "run.json")) return record;
    nlohmann::json json = read_json(output / "run.json");
    if (json["ended_step"].is_number()) record.ended_step = json["ended_step"].get<std::int64_t>();
    if (json["config"].is_string()) record.config = json["config"].get<std::string>();
    if (json["degradation_settings"].is_string()) record.degradation = json["degradation_settings"];
    if (json["settings"].is_object()) json["settings"].get_to(record.settings);
    if (json["training_set"].is_string()) record.training_set = json["training_set"];
    if (json["start"].is_object()) record.start = json["start"].get<ModelIdentity>();
    if (json["written"].is_object()) json["written"].get_to(record.written);
    if (json["paper"].is_object()) json["paper"].get_to(record.paper);
    if (nlohmann::json& result = json["result"]; !result.is_null()) {
      record.result =
          RunResult{result.at("step"), result.at("folder"), result.value("below_bicubic", false),
                    comparison_from(result["comparison"])};
    }
  } catch (const std::exception& error) {
    record.damage = error.what();
  }
  return record;
}

void update_run_record(const std::filesystem::path& output,
                       const std::function<void(RunRecord&)>& change) try {
  RunRecord record = read_run_record(output);
  const nlohmann::json before = record_json(record);
  change(record);
  const nlohmann::json now = record_json(record);
  if (now != before) write_file(output / "run.json", json_line(now));
} catch (const std::exception& error) {
  log::warn("{}", error.what());
}

std::optional<RunResult> read_legacy_result(const std::filesystem::path& output) try {
  const nlohmann::json report = read_json(output / "result.json");
  // A "result" key marks the newer format (after release 0.7.0), which this function does not read.
  if (report.contains("result")) return std::nullopt;
  RunResult result{.step = report.at("step"),
                   .comparison = comparison_from(report.at("comparison"))};
  const Verdict verdict = result.comparison ? result.comparison->verdict : Verdict::better;
  if (verdict == Verdict::best_is_better) result.folder = "best";
  if (verdict == Verdict::not_better) result.folder = kOwnStart;
  return result;
} catch (const std::exception&) {
  return std::nullopt;
}

nlohmann::json result_json(const std::optional<RunResult>& result) {
  if (!result) return nullptr;
  nlohmann::json json = {{"step", result->step},
                         {"folder", result->folder},
                         {"below_bicubic", result->below_bicubic},
                         {"comparison", nullptr}};
  if (const auto& compared = result->comparison) {
    json["comparison"] = {
        {"verdict", kVerdictNames.at(static_cast<std::size_t>(compared->verdict))},
        {"metric", compared->metric},
        {"start", compared->start},
        {"final", compared->last},
        {"recommended", compared->recommended},
        {"failed", compared->failed}};
  }
  return json;
}

std::string json_line(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace oasis::train
