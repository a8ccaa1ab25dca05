#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "oasis/core/error.h"
#include "train/config/sections.h"

namespace oasis::train {
namespace {

using config::ConfigNode;

class CustomSection final : public CustomSettings {
 public:
  explicit CustomSection(const ConfigNode& root) : root_(root) {
    if (root.has("custom")) opened_.emplace("custom", root.child("custom"));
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

 private:
  template <typename T>
  T value_of(const std::string& key, const std::optional<T>& fallback,
             T (ConfigNode::*reader)(const std::string&) const) const {
    const std::string path = "custom." + key;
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
  /// The mappings by their path. Each remembers which of its keys were read.
  mutable std::map<std::string, ConfigNode> opened_;
};

}  // namespace

ExtensionNeeds configure_extensions(const ConfigNode& root, const Supplied& supplied) {
  const CustomSection section(root);
  const ExtensionNeeds needs = supplied.configure ? supplied.configure(section) : ExtensionNeeds();
  section.reject_unknown();
  if (std::min({needs.trained_parameters, needs.frozen_bytes, needs.activation_bytes,
                needs.velocity_calls}) < 0) {
    throw Error(ExitCode::usage, "Extensions::configure returned a negative size");
  }
  return needs;
}

}  // namespace oasis::train
