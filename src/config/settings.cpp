#include "config/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <memory>

#include "config/yaml_tree.h"

namespace oasis::config {

std::vector<Change> changes(const Settings& before, const Settings& now, Effect least) {
  Settings all = before;
  all.insert(now.begin(), now.end());
  std::vector<Change> found;
  for (const auto& [key, known] : all) {
    const Setting unset{known.is_inherited ? known.value : "(not set)", Effect::unused};
    const Setting& a = before.contains(key) ? before.at(key) : unset;
    const Setting& b = now.contains(key) ? now.at(key) : unset;
    const Effect effect = std::max(a.effect, b.effect);
    if (a.value != b.value && effect >= least) found.push_back({key, a.value, b.value, effect});
  }
  return found;
}

std::string describe(const std::vector<Change>& changes) {
  std::string text;
  for (const auto& [key, before, now, effect] : changes) {
    text += fmt::format("{}{}: {} -> {}", text.empty() ? "" : "; ", key, before, now);
  }
  return text;
}

std::string text_of(const Settings& settings, const std::string& key) {
  if (!settings.contains(key)) return {};
  return parse_yaml(settings.at(key).value, {std::make_shared<const std::string>(key), 0})->text;
}

std::map<std::string, std::string> values_of(const Settings& settings) {
  std::map<std::string, std::string> values;
  for (const auto& [key, setting] : settings) values.emplace(key, setting.value);
  return values;
}

std::string spelled(const std::string& text) {
  return one_line_yaml({.kind = YamlKind::scalar, .text = text});
}

std::string spelled(const std::vector<std::string>& texts) {
  YamlValue list{.kind = YamlKind::list};
  for (const std::string& text : texts) {
    list.items.push_back(std::make_shared<YamlValue>(YamlValue{YamlKind::scalar, {}, text}));
  }
  return one_line_yaml(list);
}

std::string spelled(double number) {
  if (!std::isfinite(number)) return std::isnan(number) ? ".nan" : number > 0 ? ".inf" : "-.inf";
  std::string text = fmt::to_string(number);
  const std::size_t sign = text.find('e');
  if (sign == std::string::npos) return text;
  // 1e-05 becomes 1.0e-5, since PyYAML reads a number without a point as text.
  return fmt::format("{}{}e{:+}", text.substr(0, sign), text.find('.') < sign ? "" : ".0",
                     std::stoi(text.substr(sign + 1)));
}

}  // namespace oasis::config
