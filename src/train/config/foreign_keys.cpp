#include <fmt/format.h>

#include "train/config/sections.h"

namespace oasis::train {

void explain_foreign_keys(const config::ConfigNode& root) {
  if (root.has("network_g")) {
    root.fail("network_g",
              "this is a BasicSR configuration; \"From BasicSR\" in "
              "docs/changing-the-recipe.md translates its keys, such as total_iter to train.steps");
  }
  const auto explain = [](const config::ConfigNode& node, const char* prefix) {
    for (const std::string& key : node.keys()) {
      if (key.find("epoch") == std::string::npos && key != "total_iter") continue;
      node.fail(key, fmt::format("unknown key '{}{}'; a run's length is train.steps, which is "
                                 "epochs x clips / batch.global (docs/configuration.md)",
                                 prefix, key));
    }
  };
  explain(root, "");
  if (root.has("train")) explain(root.child("train"), "train.");
}

}  // namespace oasis::train
