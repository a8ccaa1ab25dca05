#include "config/canonical_yaml.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>

#include "config/words.h"

namespace oasis::config {
namespace {

std::string canonical_scalar(const std::string& text) {
  // Plain digits are kept, because 010 may be read as 8, as 10 or as a name.
  if (text.find_first_not_of("-0123456789") == std::string::npos) return text;
  const YAML::Node node(text);
  if (std::int64_t n = 0; YAML::convert<std::int64_t>::decode(node, n)) return fmt::to_string(n);
  if (double x = 0; YAML::convert<double>::decode(node, x)) return fmt::format("{:.17g}", x);
  const std::string word = small_letters(text);
  return word == "true" || word == "false" ? word : text;
}

std::string with_length(const std::string& text) { return fmt::format("{}:{}", text.size(), text); }

}  // namespace

std::string canonical_yaml(const YamlValue& value) {
  if (value.kind == YamlKind::null) return "~";
  if (value.kind == YamlKind::scalar) return with_length(canonical_scalar(value.text));
  std::vector<std::string> parts(value.items.size());
  for (std::size_t i = 0; i < parts.size(); ++i) parts[i] = canonical_yaml(*value.items[i]);
  if (value.kind == YamlKind::list) return fmt::format("[{}]", fmt::join(parts, ","));
  for (const YamlEntry& entry : value.mapping.entries()) {
    parts.push_back(with_length(entry.key) + "=" + canonical_yaml(*entry.value));
  }
  std::ranges::sort(parts);
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

}  // namespace oasis::config
