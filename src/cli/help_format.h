#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <sstream>
#include <string>
#include <utility>

namespace oasis::cli {

/// Formats `--help`: options in groups, each with its value type and description, in lines of at
/// most 80 characters.
class HelpFormat : public CLI::Formatter {
 public:
  HelpFormat() {
    label("Positionals", "Arguments");
#if CLI11_VERSION_MAJOR * 100 + CLI11_VERSION_MINOR >= 206  // newer CLI11 would reflow examples
    label("POSITIONALS", "Arguments");
    enable_description_formatting(false);
    enable_footer_formatting(false);
#endif
  }

  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    std::string text = Formatter::make_help(app, std::move(name), mode);
    for (std::size_t at = 0; (at = text.find("\n\n\n", at)) != std::string::npos;)
      text.erase(at, 1);
    return text;
  }

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    std::string name = make_option_name(option, is_positional);
    // Drop the "{false}" that CLI11 appends to the name of a negating flag.
    name.resize(std::min(name.size(), name.find('{')));
    if (!is_positional && option->get_positional()) {
      const std::string argument = make_option_name(option, true);
      return in_columns("  " + name + " " + argument, "The same as the argument " + argument);
    }
    if (!is_positional) name += value_of(*option);
    std::string text = option->get_description();
    // A description that states the default wins over a placeholder value such as 0.
    if (!option->get_default_str().empty() && text.find("(default") == std::string::npos) {
      text += " (default " + option->get_default_str() + ")";
    }
    if (option->get_required() && !is_positional) text += " (required)";
    return in_columns("  " + name, text);
  }

  std::string make_subcommand(const CLI::App* command) const override {
    return in_columns("  " + command->get_name(), command->get_description());
  }

  /// A subcommand inherits its program's footer, and shows only its own examples from it.
  std::string make_footer(const CLI::App* app) const override {
    std::string footer = Formatter::make_footer(app);
    if (app->get_parent() == nullptr) return footer;
    const std::string program = "  " + app->get_parent()->get_name() + " ";
    const std::string command = program + app->get_name() + " ";
    std::istringstream lines(footer);
    std::string text;
    bool shown = true;
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with("   ")) {  // deeper lines belong to the example above them
        shown = !line.starts_with(program) || (line + " ").starts_with(command);
      }
      if (shown) text += line + "\n";
    }
    const std::string heading = "Examples:\n";
    const bool is_empty = text.starts_with(heading) && !text.starts_with(heading + " ");
    return is_empty ? text.substr(heading.size()) : text;
  }

 private:
  static constexpr std::size_t kColumn = 24, kWidth = 80;

  /// Returns the placeholder for an option's value: " N" for an integer, " a|b" for a choice, or
  /// the option's own text, such as " WxH".
  static std::string value_of(const CLI::Option& option) {
    if (!option.get_option_text().empty()) return " " + option.get_option_text();
    const std::string type = option.get_type_name();  // "TEXT:{a,b}", "INT:POSITIVE", ""
    if (type.empty() || option.get_items_expected_max() == 0) return "";
    if (const auto begin = type.find('{'); begin != std::string::npos) {
      std::istringstream choices(type.substr(begin + 1, type.find('}') - begin - 1));
      std::string names;
      for (std::string choice; std::getline(choices, choice, ',');) {
        names += names.empty() ? ' ' : '|';
        names += choice.substr(0, choice.find("->"));  // strips an enum's value
      }
      return names;
    }
    if (type.starts_with("INT") || type.starts_with("UINT")) return " N";
    return type.starts_with("FLOAT") ? " X" : " NAME";
  }

  static std::string in_columns(std::string line, const std::string& text) {
    std::string lines;
    const auto next_line = [&] {
      lines += line + "\n";
      line.assign(kColumn, ' ');
    };
    if (line.size() + 2 > kColumn) next_line();
    line.resize(kColumn, ' ');
    std::istringstream words(text);
    for (std::string word; words >> word;) {
      if (line.size() + 1 + word.size() > kWidth) next_line();
      if (line.size() > kColumn) line += ' ';
      line += word;
    }
    return lines + line + "\n";
  }
};

/// Lists all options that are added after this call under `heading` in the help.
inline void begin_group(CLI::App& app, const char* heading) {
  app.option_defaults()->group(heading);
}

}  // namespace oasis::cli
