#include "config/yaml_merge.h"

#include <fmt/format.h>

#include <memory>
#include <sstream>

#include "core/files/input_limits.h"

namespace oasis::config {

YamlPointer inherit(const YamlValue& own, const YamlValue& base, const std::string& path) {
  auto merged = std::make_shared<YamlValue>(own);
  merged->mapping = {};
  for (YamlEntry entry : own.mapping.entries()) {
    const YamlEntry* inherited = base.mapping.find(entry.key);
    if (inherited != nullptr && entry.value->kind == YamlKind::mapping &&
        inherited->value->kind == YamlKind::mapping) {
      entry.value = inherit(*entry.value, *inherited->value, path + entry.key + ".");
    }
    merged->mapping.add(entry);
  }
  for (const YamlEntry& entry : base.mapping.entries()) {
    const std::string other = other_spelling(path, entry.key);
    const bool respelled = !other.empty() && own.mapping.find(other) != nullptr;
    if (!respelled && own.mapping.find(entry.key) == nullptr) merged->mapping.add(entry);
  }
  return merged;
}

void apply_override(YamlValue& root, const std::string& assignment) {
  const YamlOrigin origin{std::make_shared<const std::string>("--set " + assignment), 0};
  const auto equals = assignment.find('=');
  if (equals == std::string::npos || equals == 0) origin.fail("expected key.key=value");
  const YamlPointer value = parse_yaml(assignment.substr(equals + 1), origin);

  std::istringstream keys(assignment.substr(0, equals));
  YamlValue* node = &root;
  std::string path;
  std::size_t depth = 0;
  for (std::string key; std::getline(keys, key, '.');) {
    if (++depth > limits::kYamlDepth) {
      origin.fail(fmt::format("nested deeper than the limit of {} levels", limits::kYamlDepth));
    }
    if (node->kind == YamlKind::null) *node = {YamlKind::mapping, origin};
    if (node->kind != YamlKind::mapping) {
      origin.fail(fmt::format("cannot set '{}', because its parent is not a mapping", key));
    }
    if (const std::string other = other_spelling(path, key); !other.empty()) {
      node->mapping.remove(other);
    }
    if (node->mapping.find(key) == nullptr) {
      node->mapping.add({key, origin, std::make_shared<YamlValue>()});
    }
    node = node->mapping.find(key)->value.get();
    path += key + ".";
  }
  *node = *value;  // Assign in place, so that aliases of the old value see the new one.
}

}  // namespace oasis::config
