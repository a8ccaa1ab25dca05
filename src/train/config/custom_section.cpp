#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/settings_section.h"
#include "oasis/core/error.h"
#include "train/config/sections.h"

namespace oasis::train {

using config::ConfigNode;
using CustomSection = config::SettingsSection<CustomSettings>;

ExtensionNeeds configure_extensions(const ConfigNode& root, const Supplied& supplied) {
  const CustomSection section(root, "custom");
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
  if (configure) configure(CustomSection(root, "custom"));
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
        "distil", "adapter"});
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
