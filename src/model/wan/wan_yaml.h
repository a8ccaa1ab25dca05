#pragma once

#include <string>

#include "config/config_node.h"
#include "model/wan/wan_dit_config.h"
#include "model/wan/wan_vae.h"

/// Reads and writes the `dit` and `latent` entries of a model.yaml.
namespace oasis::model {

/// Reads the `dit` entry. Like `read_latent`, throws `oasis::Error` (usage) with the file and line.
WanDitConfig read_dit(const config::ConfigNode& node);

/// Reads the latent's channel count, mean and standard deviation into `vae`.
void read_latent(const config::ConfigNode& node, WanVaeConfig& vae);

/// Returns the `dit` and `latent` entries as two lines of YAML.
std::string sizes_text(const WanDitConfig& dit, const WanVaeConfig& vae);

}  // namespace oasis::model
