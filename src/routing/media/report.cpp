#include "routing/media/report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <span>
#include <vector>

#include "core/duration.h"
#include "core/files/home_path.h"
#include "core/progress.h"
#include "core/files/write_file.h"
#include "core/table.h"
#include "core/terminal.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "oasis/nn/attention_pattern.h"
#include "routing/media/pictures.h"

namespace oasis::routing {
namespace {

std::string pattern_at(const nn::HeadPatterns& heads, std::int64_t layer, std::int64_t head) {
  return nn::pattern_name(heads[static_cast<std::size_t>(layer)][static_cast<std::size_t>(head)]);
}

/// Without the expressions of those that have one.
std::vector<std::string> names_of(std::vector<std::string> patterns) {
  for (std::string& entry : patterns) entry = nn::pattern_name(entry);
  return patterns;
}

std::size_t head_count(const nn::HeadMap& map) {
  return map.layers.size() * map.layers.front().size();
}

/// The order in which heads are counted. Released files list window before intra.
std::vector<std::string> counting_order(std::vector<std::string> patterns) {
  if (patterns == default_patterns()) std::ranges::reverse(patterns);
  return names_of(patterns);
}

std::string scores_csv(const RouteReport& report) {
  std::string text = "layer,head,kind";
  std::vector<Score> columns = {Score::output};
  if (report.comparison) columns.assign(kScores.begin(), kScores.end());
  for (const auto score : columns) {
    const auto name = to_string(score);
    for (const auto& pattern : names_of(report.patterns)) {
      text += fmt::format(",{}_{}", name, pattern);
    }
    text += fmt::format(",kind_by_{}", name);
  }
  text += "\n";
  const auto scores = report.scores.accessor<double, 4>();
  for (std::int64_t layer = 0; layer < scores.size(0); ++layer) {
    for (std::int64_t head = 0; head < scores.size(1); ++head) {
      text +=
          fmt::format("{},{},{}", layer, head, pattern_at(report.maps.front().layers, layer, head));
      for (std::int64_t i = 0; i < scores.size(2); ++i) {
        const auto by_pattern = scores[layer][head][i];
        for (std::int64_t p = 0; p < by_pattern.size(0); ++p) {
          text += fmt::format(",{:.9g}", by_pattern[p]);
        }
        const auto& heads = report.comparison
                                ? report.comparison->heads[static_cast<std::size_t>(i)]
                                : report.maps.front().layers;
        text += fmt::format(",{}", pattern_at(heads, layer, head));
      }
      text += "\n";
    }
  }
  return text;
}

std::string stability_csv(const Stability& stability) {
  std::string text = "subset_a,subset_b,agreement\n";
  const auto agreement = stability.agreement.accessor<double, 2>();
  for (std::int64_t a = 0; a < agreement.size(0); ++a) {
    for (std::int64_t b = a + 1; b < agreement.size(0); ++b) {
      text += fmt::format("{},{},{:.9g}\n", a, b, agreement[a][b]);
    }
  }
  return text;
}

std::string comparison_sentence(const RouteReport& report) {
  const auto& c = *report.comparison;
  return fmt::format(
      "the three scores disagree on {} of {} heads (forward_floor and reverse on {}, forward_floor "
      "and leaked_mass on {}, reverse and leaked_mass on {})",
      c.differ, head_count(report.maps.front()), c.forward_reverse, c.forward_leaked,
      c.reverse_leaked);
}

std::string stability_sentence(const Stability& s) {
  std::vector<std::string> overlaps;
  overlaps.reserve(s.jaccard_by_pattern.size());
  for (const auto& [name, overlap] : s.jaccard_by_pattern) {
    overlaps.push_back(fmt::format("{} {:.3f}", name, overlap));
  }
  return fmt::format(
      "{} random subsets of {} videos agree on {:.1f}% of the heads on average ({:.1f}% at least, "
      "two disjoint ones {:.1f}%). Jaccard overlap of their videos {:.4f}, of their heads {:.3f} "
      "({})",
      s.maps.size(), s.subset, 100 * s.mean_agreement, 100 * s.least_agreement,
      100 * s.disjoint_agreement, s.video_overlap, s.jaccard, fmt::join(overlaps, ", "));
}

std::string computed_pairs_sentence(const RouteReport& report) {
  std::vector<std::string> shares;
  shares.reserve(report.computed_pairs.size());
  for (std::size_t i = 0; i < report.computed_pairs.size(); ++i) {
    shares.push_back(fmt::format("{} {:.2f}%", pattern_label(report.patterns[i]),
                                 100 * report.computed_pairs[i]));
  }
  const bool padded = std::ranges::any_of(report.computed_pairs, [](double x) { return x > 1; });
  return fmt::format("on {} in {}, a head computes this share of all pairs: {}{}", report.device,
                     report.precision, fmt::join(shares, ", "),
                     padded ? " (above 100% because the kernels pad these small clips)" : "");
}

/// Lists the effects of the maps and patterns: as a table on a terminal of `width` columns, and as
/// sentences if `width` is 0.
void add_validation_lines(const RouteReport& report, std::size_t width,
                          std::vector<std::string>& lines) {
  const auto& [videos, scored, maps, uniform] = *report.validation;
  if (std::isnan(maps.front().change)) {
    lines.emplace_back(
        "validation: the DiT's velocity is zero, as before any training, so no map can be judged");
    return;
  }
  lines.push_back(fmt::format("validation on {}: the velocity's change from all-global attention",
                              fmt::join(videos, ", ")));
  std::vector<std::vector<std::string>> rows = {{"", "FLOPs", "change", "on random heads"}};
  const auto add_row = [&rows](const std::string& name, const auto& effect) {
    rows.push_back({name, fmt::format("{:.2f}%", 100 * effect.flops_fraction),
                    fmt::format("{:.2f}%", 100 * effect.change)});
  };
  for (std::size_t i = 0; i < maps.size(); ++i) {
    const auto rho = report.maps[i].rho;
    add_row(rho ? fmt::format("map of rho {}", *rho) : "the map", maps[i]);
    rows.back().push_back(fmt::format("{:.2f}% ({:.2f} to {:.2f})", 100 * maps[i].shuffled,
                                      100 * maps[i].shuffled_min, 100 * maps[i].shuffled_max));
    if (const auto& window = maps[i].wide_window) add_row("all " + window->pattern, *window);
  }
  for (std::size_t i = 0; i < uniform.size(); ++i) {
    add_row("all " + pattern_label(report.patterns[i]), uniform[i]);
  }
  if (width > 0) {
    lines.push_back(format_table(rows, {.width = width}));
    lines.back().pop_back();  // the last newline
  } else {
    for (const auto& row : std::span(rows).subspan(1)) {
      lines.push_back(fmt::format("  {:<18} {:>7} of the FLOPs, change {:>6}{}", row[0], row[1],
                                  row[2], row.size() > 3 ? "; on random heads " + row[3] : ""));
    }
  }
  if (scored == 0) return;
  lines.push_back(fmt::format(
      "note: {} of these clips were also scored, which favours the map; give --validate others",
      scored));
}

/// A change that is NaN becomes null.
void add_validation_json(const RouteReport& report, nlohmann::ordered_json& json) {
  const auto& [videos, scored, maps, uniform] = *report.validation;
  for (const MapEffect& map : maps) {
    json["validation"].push_back({{"flops_fraction", map.flops_fraction},
                                  {"change", map.change},
                                  {"shuffled_change", map.shuffled},
                                  {"shuffled_range", {map.shuffled_min, map.shuffled_max}}});
    if (!map.wide_window) continue;
    const auto& [pattern, flops, change] = *map.wide_window;
    json["validation"].back()["wide_window"] = {
        {"pattern", pattern}, {"flops_fraction", flops}, {"change", change}};
  }
  for (std::size_t i = 0; i < uniform.size(); ++i) {
    json["validation_patterns"][nn::pattern_name(report.patterns[i])] = {
        {"flops_fraction", uniform[i].flops_fraction}, {"change", uniform[i].change}};
  }
  json["validation_videos"] = videos;
  json["validation_videos_scored"] = scored;
}

std::vector<std::string> sentences(const RouteReport& report, std::size_t width = 0) {
  std::vector<std::string> lines = {summary_sentence(report.maps.front(), report.patterns)};
  if (report.flops_fraction) {
    lines.push_back(fmt::format("attention takes {:.2f}% of the all-global FLOPs on these clips",
                                100 * *report.flops_fraction));
  }
  if (report.comparison) lines.push_back(comparison_sentence(report));
  if (report.stability) lines.push_back(stability_sentence(*report.stability));
  if (report.scores.defined()) lines.push_back(computed_pairs_sentence(report));
  if (report.validation) add_validation_lines(report, width, lines);
  return lines;
}

/// The map for each fraction of global heads, and how many heads have each pattern.
void write_proportions(const std::filesystem::path& folder, const RouteReport& report) {
  const auto patterns = counting_order(report.patterns);
  std::string table = fmt::format("rho,global,{}\n", fmt::join(patterns, ","));
  for (const auto& map : report.maps) {
    table += fmt::format("{},{}", *map.rho, count_heads(map, "global"));
    for (const std::string& name : patterns) table += fmt::format(",{}", count_heads(map, name));
    table += "\n";
    write_head_map(folder / fmt::format("head_map-{}.yaml", *map.rho), map);
  }
  write_file(folder / "proportions.csv", table);
}

nlohmann::ordered_json stability_json(const Stability& s) {
  nlohmann::ordered_json json = {{"subsets", s.maps.size()},
                                 {"videos_per_subset", s.subset},
                                 {"mean_agreement", s.mean_agreement},
                                 {"least_agreement", s.least_agreement},
                                 {"disjoint_agreement", s.disjoint_agreement},
                                 {"video_overlap", s.video_overlap},
                                 {"jaccard", s.jaccard}};
  for (const auto& [name, overlap] : s.jaccard_by_pattern) json["jaccard_" + name] = overlap;
  return json;
}

/// The number of heads by pattern; the paper's three are always present.
nlohmann::ordered_json heads_json(const RouteReport& report) {
  const nn::HeadMap& map = report.maps.front();
  nlohmann::ordered_json json;
  for (const char* name : {"global", "window", "intra"}) json[name] = count_heads(map, name);
  for (const std::string& name : names_of(report.patterns)) json[name] = count_heads(map, name);
  return json;
}

}  // namespace

std::string summary_sentence(const nn::HeadMap& map, const std::vector<std::string>& patterns) {
  std::string text =
      fmt::format("{} of {} heads stay global", count_heads(map, "global"), head_count(map));
  for (const std::string& name : counting_order(patterns)) {
    text += fmt::format("; {} {}", count_heads(map, name), pattern_label(name));
  }
  return text;
}

void write_summary(const std::filesystem::path& file, const RouteReport& report) {
  std::string summary;
  for (const auto& line : sentences(report)) summary += line + "\n";
  for (const auto& video : report.skipped) summary += "skipped: " + video.reason + "\n";
  write_file(file, summary);
}

void write_results(const std::filesystem::path& folder, const RouteReport& report, Score score) {
  nn::write_head_map(folder / "head_map.yaml", report.maps.front());
  write_file(folder / "scores.csv", scores_csv(report));
  write_summary(folder / "summary.txt", report);
  draw_head_map(folder / "head_map.png", report.maps.front().layers, report.scores, score,
                report.patterns);
  if (report.attention_maps.defined()) {
    draw_attention_maps(folder / "attention.png", report.attention_maps, report.maps.front().layers,
                        report.patterns);
  }
  if (report.maps.size() > 1) write_proportions(folder, report);
  if (!report.stability) return;
  write_file(folder / "stability.csv", stability_csv(*report.stability));
  draw_stability(folder / "stability.png", *report.stability);
}

void log_report(const RouteReport& report, const std::filesystem::path& folder) {
  const auto lines = sentences(report, terminal::width(terminal::Stream::err));
  if (!report.scores.defined()) {
    for (const auto& line : lines) log::info("{}", line);
    log::info("wrote validation.txt to {}", folder.string());
    return;
  }
  log::info("scored {} videos ({} from an earlier run, {} skipped) in {}", report.used.size(),
            report.from_earlier_run, report.skipped.size(), format_duration(report.seconds));
  for (const auto& line : lines) log::info("{}", line);
  log::info("wrote head_map.yaml, scores.csv and head_map.png to {}; {}", folder.string(),
            report.model_is_trained
                ? fmt::format("the trained model is unchanged: to train with this map, pass --set "
                              "head_map={} to oasis-train",
                              as_typed(folder / "head_map.yaml"))
                : "copy head_map.yaml into the model folder to use it");
}

void write_json_report(const RouteReport& report, const RouteOptions& options,
                       const std::string& file) {
  const nn::HeadMap& map = report.maps.front();
  nlohmann::ordered_json json = {
      {"program", "oasis-route"},
      {"version", version()},
      {"model", report.model_name},
      {"latent", report.latent},
      {"device", report.device},
      {"precision", report.precision},
      {"videos", report.used.size()},
      {"videos_from_earlier_run", report.from_earlier_run},
      {"skipped", nlohmann::ordered_json::array()},
      {"rho", map.rho ? nlohmann::ordered_json(*map.rho) : nlohmann::ordered_json(nullptr)},
      {"score", map.score},
      {"heads", heads_json(report)}};
  if (const auto& comparison = report.comparison) {
    json["scores_differ"] = {{"any", comparison->differ},
                             {"forward_floor_reverse", comparison->forward_reverse},
                             {"forward_floor_leaked_mass", comparison->forward_leaked},
                             {"reverse_leaked_mass", comparison->reverse_leaked}};
  }
  json["seconds"] = report.seconds;
  json["out"] = options.out.string();
  for (const auto& video : report.skipped) {
    json["skipped"].push_back({{"video", video.name}, {"reason", video.reason}});
  }
  if (map.budget) json["budget"] = *map.budget;
  if (report.flops_fraction) {
    json["patterns"] = names_of(report.patterns);
    json["flops_fraction"] = *report.flops_fraction;
  }
  for (std::size_t i = 0; i < report.computed_pairs.size(); ++i) {
    json["computed_pairs_fraction"][nn::pattern_name(report.patterns[i])] =
        report.computed_pairs[i];
  }
  if (report.stability) json["stability"] = stability_json(*report.stability);
  if (report.validation) add_validation_json(report, json);
  const auto replace = nlohmann::ordered_json::error_handler_t::replace;
  const std::string text = json.dump(2, ' ', false, replace) + "\n";
  if (file.empty()) {
    fmt::print("{}", text);
  } else {
    write_file(file, text);
  }
}

}  // namespace oasis::routing
