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

}  // namespace oasis::train
