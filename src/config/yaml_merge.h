#pragma once

#include <string>
#include <vector>

#include "config/yaml_tree.h"

namespace oasis::config {

/// Renames `optimizer.rate` to `optimizer.lr`. Every document and override passes through this, so
/// other code knows only `lr`. Throws `oasis::Error` (usage) if one source has both spellings.
void rename_rate_to_lr(YamlValue& root);

/// Returns the mapping `own` plus the keys that only `base` has. Nested mappings are merged in the
/// same way. Neither argument is modified.
YamlPointer inherit(const YamlValue& own, const YamlValue& base);

/// Applies an assignment "a.b=c" to `root`, creating parent mappings that are absent or null. Later
/// errors about the added entries cite the `--set` as their source.
void apply_override(YamlValue& root, const std::string& assignment);

/// Returns `text` as a quoted YAML scalar, which is read back unchanged. It is valid JSON too.
std::string quoted_yaml(const std::string& text);

/// If `origin` is a `--set` that begins with `key`, returns advice on how to quote its value.
std::string quoting_advice(const YamlOrigin& origin, const std::string& key = "");

/// Whether `overrides` give `section`.`key` a value, by that name or inside a mapping.
bool sets_key(const std::vector<std::string>& overrides, const std::string& section,
              const std::string& key);

}  // namespace oasis::config
