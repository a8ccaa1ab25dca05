#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "routing/media/route.h"

namespace oasis::routing {

/// "144 of 360 heads stay global; 150 window; 66 intra-frame".
std::string summary_sentence(const nn::HeadMap& map,
                             const std::vector<std::string>& patterns = default_patterns());

/// Writes head_map.yaml, scores.csv, head_map.png, summary.txt and, if it was measured,
/// stability.csv and stability.png. Their bytes depend on the statistics alone. Throws
/// `oasis::Error`.
void write_results(const std::filesystem::path& folder, const RouteReport& report, Score score);

/// Writes the text of summary.txt to `file`.
void write_summary(const std::filesystem::path& file, const RouteReport& report);

/// What a user should know, on standard error.
void log_report(const RouteReport& report, const std::filesystem::path& folder);

/// The run as JSON, to `file` or, if that is empty, standard output. Throws `oasis::Error`.
void write_json_report(const RouteReport& report, const RouteOptions& options,
                       const std::string& file);

}  // namespace oasis::routing
