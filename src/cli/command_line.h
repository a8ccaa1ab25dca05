#pragma once

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "catalogue/saved_runs.h"
#include "cli/help_format.h"
#include "config/config_node.h"
#include "core/files/report_path.h"
#include "oasis/core/error.h"

namespace oasis::cli {

/// Returns the options and subcommands that are valid after the arguments parsed so far.
inline std::vector<std::string> known_words(const CLI::App& app) {
  std::vector<std::string> words;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) words.push_back("--" + name);
  }
  for (const CLI::App* command : app.get_subcommands({})) words.push_back(command->get_name());
  for (const CLI::App* command : app.get_subcommands()) {
    const auto more = known_words(*command);
    words.insert(words.end(), more.begin(), more.end());
  }
  return words;
}

/// Returns the message for a parse error. For a misspelled argument, it suggests the nearest known
/// one; otherwise it is the message of `error`.
inline std::string explain(const CLI::App& app, const CLI::ParseError& error) {
  const auto known = known_words(app);
  for (const std::string& word : app.remaining(true)) {
    std::string name = word.substr(0, word.find('='));
    const bool option = name.starts_with('-');
    if (option) name = "--" + name.substr(std::min(name.find_first_not_of('-'), name.size()));
    std::replace(name.begin(), name.end(), '_', '-');
    const std::string near = config::nearest_name(CLI::detail::to_lower(name), known);
    if (near.empty() || near == word || near.starts_with('-') != option) continue;
    return fmt::format("unknown argument '{}'; did you mean '{}'?", word, near);
  }
  return error.what();
}

/// Whether an argument that begins with a dash names a file, either an existing one or one to be
/// written. Option names contain no dot, but their values may.
inline bool is_file_with_dash(const std::string& word, const std::vector<std::string>& options) {
  if (word.size() < 3 || word[0] != '-') return false;
  std::error_code error;
  const bool named = std::find(options.begin(), options.end(), word) != options.end();
  const bool dashes = word[1] == '-' || std::isdigit(static_cast<unsigned char>(word[1])) != 0;
  return (!named && std::filesystem::exists(word, error)) ||
         (!dashes && std::filesystem::path(word).has_extension());
}

/// Applies `HelpFormat` to `app` and its subcommands, and makes `--help` their last option.
inline void set_help(CLI::App& app) {
  app.formatter(std::make_shared<HelpFormat>());
  app.set_help_flag("-h,--help", "Print this help and exit");
  for (CLI::App* command : app.get_subcommands({})) set_help(*command);
}

/// Checks the path of each report against the other paths among the arguments of `app` and of its
/// selected subcommand.
inline void check_report_options(const CLI::App& app) {
  const auto is_report = [](const CLI::Option* option) {
    return std::ranges::any_of(std::array{"json", "csv", "html"},
                               [&](const char* name) { return option->check_lname(name); });
  };
  for (const CLI::Option* report : app.get_options(is_report)) {
    if (report->results().empty()) continue;
    std::vector<std::filesystem::path> paths;
    for (const CLI::Option* other : app.get_options()) {
      const bool writes =
          is_report(other) || other->check_lname("output") || other->check_name("OUTPUT");
      for (const std::string& value : other->results()) {
        std::error_code error;
        if (other != report && (writes || std::filesystem::exists(value, error))) {
          paths.emplace_back(value);
        }
      }
    }
    check_report_path(report->get_name(), report->results().back(), paths);
  }
  for (const CLI::App* command : app.get_subcommands()) check_report_options(*command);
}

/// Parses the command line of `program` ("oasis-infer", "oasis-bench degrade"). Returns false if it
/// only asked for help or the version, which is then printed to standard output. Throws
/// `oasis::Error` (usage).
inline bool parse_command_line(CLI::App& app, const char* program, int argc, char** argv) {
  set_help(app);
  catalogue::pin_run_models();
  std::vector<std::string> words(argv + 1, argv + argc);
  const auto end = std::find(words.begin(), words.end(), "--");
  const auto known = known_words(app);
  for (auto word = words.begin(); word != end; ++word) {
    // CLI11 would read a name such as "[2019]" as a list.
    std::error_code error;
    const bool bracketed =
        word->starts_with('[') && word->ends_with(']') && std::filesystem::exists(*word, error);
    if (bracketed || is_file_with_dash(*word, known)) word->insert(0, "./");
  }
  std::reverse(words.begin(), words.end());
  try {
    app.parse(std::move(words));
  } catch (const CLI::Success& asked) {
    app.exit(asked);
    return false;
  } catch (const CLI::ParseError& error) {
    throw Error(ExitCode::usage, fmt::format("{}; see {} --help", explain(app, error), program));
  }
  check_report_options(app);
  return true;
}

}  // namespace oasis::cli
