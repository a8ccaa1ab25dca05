#include <fmt/format.h>
#include <fmt/ranges.h>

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

void configure_inference(const ConfigNode& root,
                         const std::function<ExtensionNeeds(const CustomSettings&)>& configure) {
  if (configure) configure(CustomSection(root));
}

void refuse_keys_of_oasis(const ConfigNode& root) {
  std::vector<std::string> found;
  const auto find = [&](const ConfigNode& node, const std::string& prefix,
                        std::initializer_list<const char*> keys) {
    for (const char* key : keys) {
      node.remove_if_off(key);
      if (node.has(key)) found.push_back(prefix + key);
    }
  };
  root.remove_if_off("start");
  find(root, "",
       {"network", "pretrain", "latent_noise", "head_map", "rho", "routing_samples", "encodes_lq",
        "timestep", "sigma", "projector", "projector_init", "projector_init_samples", "lora",
        "distil"});
  if (root.has("train")) {
    find(root.child("train"), "train.", {"parts", "condition_dropout", "decoded_frames"});
  }
  if (root.has("loss")) find(root.child("loss"), "loss.", {"equivariance", "latent_target"});
  if (found.empty()) return;
  const std::string message = fmt::format(
      "not available with a custom model: {}. Remove {}, or override a base's value with off; "
      "the model's own settings belong under custom:. {}",
      fmt::join(found, ", "), found.size() == 1 ? "this key" : "these keys", kAdapterAdvice);
  const std::string& first = found.front();
  const std::size_t dot = first.find('.');
  if (dot == std::string::npos) root.fail(first, message);
  root.child(first.substr(0, dot)).fail(first.substr(dot + 1), message);
}

}  // namespace oasis::train
