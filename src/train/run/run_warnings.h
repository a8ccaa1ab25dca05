#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace oasis::train {

/// Receives the warnings about a run's data.
using Warn = std::function<void(const std::string&)>;

/// Logs `text` as a warning, without saving it for the report.
void log_warning(const std::string& text);

/// Returns a `Warn` that logs each text once, and saves it in `<output>/data_warnings.txt` for the
/// report. Removes the file that an earlier launch left.
Warn keep_warnings(const std::filesystem::path& output);

/// Returns the warnings saved in `<output>/data_warnings.txt`.
std::vector<std::string> kept_warnings(const std::filesystem::path& output);

}  // namespace oasis::train
