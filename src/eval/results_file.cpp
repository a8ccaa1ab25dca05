#include "oasis/eval/results_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>

#include "core/files/json_file.h"
#include "eval/display_text.h"
#include "eval/means.h"
#include "eval/older_results.h"
#include "eval/results_json.h"
#include "eval/sets/set_results.h"
#include "oasis/core/error.h"
#include "report/page.h"

namespace oasis::eval {

using Json = nlohmann::ordered_json;

// The public `to_json` makes the library look for this before it is defined below.
static void from_json(const Json& json, EvaluationResult& result);

// NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT for JSON that keeps the order of its keys.
#define OASIS_JSON_FIELDS(Type, ...)                                                           \
  static void to_json(Json& nlohmann_json_j, const Type& nlohmann_json_t) {                    \
    NLOHMANN_JSON_EXPAND(NLOHMANN_JSON_PASTE(NLOHMANN_JSON_TO, __VA_ARGS__))                   \
  }                                                                                            \
  [[maybe_unused]] static void from_json(const Json& nlohmann_json_j, Type& nlohmann_json_t) { \
    const Type nlohmann_json_default_obj{};                                                    \
    NLOHMANN_JSON_EXPAND(NLOHMANN_JSON_PASTE(NLOHMANN_JSON_FROM_WITH_DEFAULT, __VA_ARGS__))    \
  }
OASIS_JSON_FIELDS(MetricInfo, key, label, unit, definition, higher_is_better, decimals,
                  is_registered, fixed_value)
OASIS_JSON_FIELDS(MissingMetric, key, reason)
OASIS_JSON_FIELDS(PublishedRow, method, set, values, warnings, source)
OASIS_JSON_FIELDS(Picture, uri, width, height)
OASIS_JSON_FIELDS(FramePictures, frame, why, output, reference, bicubic)
OASIS_JSON_FIELDS(ClipPictures, frames, slice_output, slice_reference)
OASIS_JSON_FIELDS(ClipIdentity, files, first_frame)
OASIS_JSON_FIELDS(ClipTiming, seconds, frames, device, precision)
OASIS_JSON_FIELDS(ClipResult, name, output, reference, error, frames, width, height, fps, scores,
                  notes, per_frame, luma_spectrum, luma_spectrum_reference, pictures, input,
                  reference_identity, input_identity, is_cropped, timing)
OASIS_JSON_FIELDS(EvaluationResult, method, protocol, deviations, versions, metrics, missing, means,
                  clips, published, warnings, mean_clips, has_other_lq, is_deflickered)

namespace {

constexpr const char* kFormat = "oasis-eval results 1";

// The inverse of `spell_numbers`, for a value that holds nothing but numbers.
void read_numbers(Json& json) {
  if (json.is_string()) {
    json = std::strtod(json.get_ref<const std::string&>().c_str(), nullptr);
  } else if (json.is_structured()) {
    for (Json& value : json) read_numbers(value);
  }
}

Json cost_json(const MethodCost& cost) {
  return {{"parameters", cost.parameters ? Json(*cost.parameters) : Json()},
          {"macs", cost.macs ? Json(*cost.macs) : Json()},
          {"problem", cost.problem}};
}

// The inverse of `cost_json`. Results of earlier releases have no cost, so `json` may be null.
MethodCost cost_from(Json& json) {
  MethodCost cost;
  if (!json["parameters"].is_null()) cost.parameters = json["parameters"].get<std::int64_t>();
  if (!json["macs"].is_null()) cost.macs = json["macs"].get<double>();
  cost.problem = json.value("problem", "");
  return cost;
}

Json result_json(const EvaluationResult& result, bool with_pictures) {
  Json json = {{"format", kFormat}, {"count", 0}, {"method", result.method}};
  json["settings"] = protocol_settings(result.settings);
  json["overridden"] = result.settings.overridden;
  for (const ProtocolLine& line : protocol_lines(result.settings)) {
    json["protocol_text"].push_back(line.text());
  }
  json["frames"] = frame_range_text(result.frames);
  json["step"] = result.step ? Json(*result.step) : Json();
  json["is_downscaled"] = result.is_downscaled ? Json(*result.is_downscaled) : Json();
  json["cost"] = cost_json(result.cost);
  json.update(Json(result));
  for (Json& metric : json["metrics"]) {
    if (metric["is_registered"] == false) metric.erase("fixed_value");
  }
  for (Json& clip : json["clips"]) {
    if (!clip["error"].get_ref<const std::string&>().empty()) {
      clip = {{"name", clip["name"]},
              {"output", clip["output"]},
              {"reference", clip["reference"]},
              {"error", clip["error"]}};
      continue;
    }
    clip.erase("error");
    if (clip["timing"]["frames"] == 0) clip.erase("timing");
    if (!with_pictures) clip.erase("pictures");
    json["count"] = json["count"].get<int>() + 1;
  }
  spell_numbers(json);
  return json;
}

// The inverse of `result_json`.
EvaluationResult result_from(Json& json) {
  read_numbers(json.at("means"));
  for (Json& metric : json.at("metrics")) {
    if (metric.contains("fixed_value")) read_numbers(metric["fixed_value"]);
  }
  for (Json& row : json.at("published")) read_numbers(row.at("values"));
  for (Json& clip : json.at("clips")) {
    for (const char* numbers :
         {"fps", "scores", "per_frame", "luma_spectrum", "luma_spectrum_reference"}) {
      if (clip.contains(numbers)) read_numbers(clip[numbers]);
    }
  }
  auto result = json.get<EvaluationResult>();
  result.settings = protocol_from(json.value("settings", ProtocolSettings()));
  result.settings.overridden = json.value("overridden", ProtocolSettings());
  result.frames = media::parse_frame_range(json.value("frames", ":"));
  if (!json["step"].is_null()) result.step = json["step"].get<std::int64_t>();
  result.cost = cost_from(json["cost"]);
  const Json& downscaled = json["is_downscaled"];
  result.is_downscaled =
      downscaled.is_null() ? std::nullopt : std::optional(downscaled.get<bool>());
  return result;
}

// Rewords the JSON of one result for an HTML report.
void reword_for_page(const EvaluationResult& source, Json& result) {
  result["missing"] = omitted_metrics(source);
  const auto reword = [](Json& text) { text = display_text(text.get<std::string>()); };
  for (Json& line : result["protocol_text"]) reword(line);
  for (Json& line : result["deviations"]) reword(line);
  for (Json& metric : result["metrics"]) reword(metric["definition"]);
}

// Says in an HTML report that only some clips have images.
void note_omitted_pictures(const EvaluationResult& result, Json& page) {
  const auto shown = std::ranges::count_if(
      result.clips, [](const ClipResult& clip) { return !clip.pictures.frames.empty(); });
  if (shown == 0 || static_cast<std::size_t>(shown) >= scored_clips(result)) return;
  page["notes"].push_back(
      fmt::format("{}: to keep this report small, only {} of {} clips have images", result.method,
                  shown, scored_clips(result)));
}

}  // namespace

void spell_numbers(Json& json) {
  if (json.is_number_float() && !std::isfinite(json.get<double>())) {
    const double value = json.get<double>();
    json = std::isnan(value) ? "nan" : value > 0 ? "inf" : "-inf";
  } else if (json.is_structured()) {
    for (Json& value : json) spell_numbers(value);
  }
}

std::string frame_range_text(const media::FrameRange& range) {
  const bool is_open = range.end_frame == media::FrameRange().end_frame;
  return fmt::format("{}:{}", range.first_frame, is_open ? "" : fmt::to_string(range.end_frame));
}

std::string json_text(const Json& json) {
  return json.dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Json differences_json(const std::vector<PairedDifference>& differences, const char* count) {
  Json json = Json::array();
  for (const auto& difference : differences) {
    const auto bound = [&](double value) { return difference.clips > 1 ? Json(value) : Json(); };
    json.push_back({{"metric", difference.metric},
                    {"method", difference.method},
                    {"mean_difference", difference.mean},
                    {"low", bound(difference.low)},
                    {"high", bound(difference.high)},
                    {"wins", difference.wins},
                    {count, difference.clips}});
  }
  spell_numbers(json);
  return json;
}

Json comparison_json(const Comparison& comparison, bool for_page) {
  Json json = {{"format", "oasis-eval comparison 1"},
               {"methods", Json::array()},
               {"differences", differences_json(comparison.differences, "clips")},
               {"notes", comparison.notes}};
  for (const auto& method : comparison.methods) {
    json["methods"].push_back(result_json(method, /*with_pictures=*/for_page));
    if (!for_page) continue;
    reword_for_page(method, json["methods"].back());
    note_omitted_pictures(method, json);
  }
  return json;
}

std::string to_json(const EvaluationResult& result, bool with_pictures) {
  return json_text(result_json(result, with_pictures));
}

std::string to_json(const Comparison& comparison) {
  return json_text(comparison_json(comparison, false));
}

std::string to_json(const std::vector<SetResult>& sets) {
  Json json = {{"format", "oasis-eval summary 1"}, {"sets", Json::array()}};
  for (const SetResult& set : sets) {
    Json entry = {{"set", set.name}, {"notes", set.notes}};
    entry.update(result_json(set.result, false));
    json["sets"].push_back(entry);
  }
  return json_text(json);
}

void write_page(const EvaluationResult& result, const std::filesystem::path& path) {
  Json json = result_json(result, true);
  reword_for_page(result, json);
  note_omitted_pictures(result, json);
  report::write_page(json, path);
}

void write_page(const Comparison& comparison, const std::filesystem::path& path) {
  report::write_page(comparison_json(comparison, /*for_page=*/true), path);
}

EvaluationResult parse_results(const std::string& text) {
  Json json = Json::parse(text);
  return result_from(json);
}

EvaluationResult read_results(const std::filesystem::path& file) {
  const auto incomplete = [&file] {
    return Error(
        ExitCode::unreadable_input,
        fmt::format(
            "{} is not a complete results file of oasis-eval --json; run the evaluation again",
            file.string()));
  };
  try {
    Json json = read_json<Json>(file);
    if (json.value("format", "") != kFormat) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{} is not a results file of oasis-eval --json", file.string()));
    }
    if (!json.contains("settings")) add_fields_to_older_result(json, file);
    mark_older_registered_metrics(json);
    EvaluationResult result = result_from(json);
    if (json.contains("mean_clips")) return result;
    // Releases up to 0.9.0 did not count the clips of a mean, and took pyiqa's wrong direction of
    // DMM.
    for (const auto& [key, scores] : scores_by_metric(result)) {
      result.mean_clips[key] = std::ssize(scores);
    }
    for (MetricInfo& metric : result.metrics) metric.higher_is_better &= metric.key != "iqa:dmm";
    return result;
  } catch (const InvalidJson&) {
    throw incomplete();
  } catch (const Json::exception&) {
    throw incomplete();
  } catch (const Error& error) {
    if (error.code() != ExitCode::usage) throw;
    throw Error(ExitCode::unreadable_input, fmt::format("{}: {}", file.string(), error.what()));
  }
}

}  // namespace oasis::eval
