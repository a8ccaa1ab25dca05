#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <regex>

#include "config/config_node.h"
#include "config/yaml_merge.h"
#include "oasis/core/settings_reader.h"

namespace oasis::config {

/// Implements `SettingsReader`, or a subclass of it, for one section of `root`. An empty name
/// means `root` itself, whose unknown keys are then left to the caller.
template <typename Reader = SettingsReader>
class SettingsSection final : public Reader {
 public:
  /// If `start` is given, its values replace the fallbacks. It and `root` must outlive this object.
  SettingsSection(const ConfigNode& root, const std::string& name,
                  const SettingsSection* start = nullptr)
      : root_(root), name_(name), start_(start) {
    if (!name.empty() && root.has(name)) opened_.emplace(name, root.child(name));
  }

  double number(const std::string& key, std::optional<double> fallback) const override {
    return value_of(key, fallback, &ConfigNode::number);
  }
  std::int64_t integer(const std::string& key,
                       std::optional<std::int64_t> fallback) const override {
    return value_of(key, fallback, &ConfigNode::integer);
  }
  bool boolean(const std::string& key, std::optional<bool> fallback) const override {
    return value_of(key, fallback, &ConfigNode::boolean);
  }
  std::string text(const std::string& key,
                   const std::optional<std::string>& fallback) const override {
    return value_of(key, fallback, &ConfigNode::text);
  }
  std::vector<double> numbers(const std::string& key,
                              const std::optional<std::vector<double>>& fallback) const override {
    return value_of(key, fallback, &ConfigNode::numbers);
  }

  void reject_unknown() const {
    for (const auto& [path, node] : opened_) node.reject_unknown();
  }

  /// Returns the whole named section as JSON. All its keys then count as read.
  std::string read_as_json() const {
    if (!opened_.contains(name_)) return "{}";
    opened_.at(name_).keys();
    return opened_.at(name_).json();
  }

  /// Returns the named section as JSON, followed by that of `start`. No key counts as read.
  std::vector<std::string> json_sources() const {
    auto sources = start_ != nullptr ? start_->json_sources() : std::vector<std::string>();
    if (opened_.contains(name_)) sources.insert(sources.begin(), opened_.at(name_).json());
    return sources;
  }

  /// Records that the caller has taken the value `yaml` for `key`, from `json_sources` or as a
  /// fallback.
  void count_as_read(const std::string& key, const std::string& yaml) const {
    find<bool>(key, false, &ConfigNode::has);
    read_[key] = yaml;
  }

  /// Returns all values that were read, fallbacks included, as a YAML mapping on one line.
  std::string values_read() const {
    YamlValue all{.kind = YamlKind::mapping};
    for (const auto& [key, value] : read_) apply_override(all, fmt::format("{}={}", key, value));
    return typed_one_line_yaml(all);
  }

 private:
  static std::string as_yaml(const std::string& text) { return quoted_yaml(text); }
  static std::string as_yaml(const auto& value) {
    return std::regex_replace(fmt::format("{}", value), std::regex("inf|nan"),
                              ".$&");  // as YAML spells them
  }

  bool has(const std::string& key) const { return root_.flattened().contains(name_ + "." + key); }

  template <typename T>
  T value_of(const std::string& key, std::optional<T> fallback,
             T (ConfigNode::*reader)(const std::string&) const) const {
    if (start_ != nullptr && start_->has(key)) fallback = start_->find(key, fallback, reader);
    T value = find(key, fallback, reader);
    read_[key] = as_yaml(value);
    return value;
  }

  template <typename T>
  T find(const std::string& key, const std::optional<T>& fallback,
         T (ConfigNode::*reader)(const std::string&) const) const {
    const std::string path = name_.empty() ? key : name_ + "." + key;
    const ConfigNode* node = &root_;
    for (std::size_t first = 0;;) {
      const std::size_t dot = path.find('.', first);
      const std::string name = path.substr(first, dot - first);
      if (!node->has(name) && fallback) return *fallback;
      if (dot == std::string::npos) return (node->*reader)(name);
      if (!node->has(name)) node->fail(name, fmt::format("'{}' is missing", path));
      node = &opened_.try_emplace(path.substr(0, dot), node->child(name)).first->second;
      first = dot + 1;
    }
  }

  const ConfigNode& root_;
  std::string name_;
  const SettingsSection* start_;
  mutable std::map<std::string, std::string> read_;
  /// The mappings by their path. Each remembers which of its keys were read.
  mutable std::map<std::string, ConfigNode> opened_;
};

}  // namespace oasis::config
