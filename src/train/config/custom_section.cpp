#include <ATen/Context.h>

#include <algorithm>

#include "config/settings_section.h"
#include "oasis/core/error.h"
#include "train/config/sections.h"

namespace oasis::train {

using config::ConfigNode;
using CustomSection = config::SettingsSection<CustomSettings>;

ExtensionNeeds configure_extensions(const ConfigNode& root, const Supplied& supplied,
                                    std::uint64_t seed) {
  const CustomSection section(root, "custom");
  // The seed of `make_custom_losses`, since the losses may already be built here, to measure them.
  if (supplied.configure) at::manual_seed(seed + 1);
  const ExtensionNeeds needs = supplied.configure ? supplied.configure(section) : ExtensionNeeds();
  section.reject_unknown();
  const ConfigNode values = ConfigNode::parse(section.values_read(), "the program's settings");
  values.record_all();
  for (auto [key, setting] : values.recorded()) {
    setting.is_inherited = true;
    if (!root.recorded().contains("custom." + key)) root.record("custom." + key, setting);
  }
  if (std::min({needs.trained_parameters, needs.frozen_bytes, needs.activation_bytes,
                needs.velocity_calls}) < 0) {
    throw Error(ExitCode::usage,
                "the custom losses state a negative size or count, such as activation_bytes or "
                "velocity_calls");
  }
  return needs;
}

void configure_inference(const ConfigNode& root,
                         const std::function<ExtensionNeeds(const CustomSettings&)>& configure) {
  if (configure) configure(CustomSection(root, "custom"));
}

}  // namespace oasis::train
