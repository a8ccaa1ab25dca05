#include "config/yaml_merge.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <regex>
#include <sstream>

#include "core/files/home_path.h"
#include "core/files/input_limits.h"
#include "oasis/core/error.h"

namespace oasis::config {
namespace {

/// Parses the value of a `--set`. If YAML would drop a part of it, such as a comment, a tag or an
/// unused anchor, a scalar is taken literally, and a list or mapping is refused.
YamlPointer parse_value(const std::string& text, const YamlOrigin& origin) try {
  bool has_rest = false;
  YamlPointer value = parse_yaml(text, origin, &has_rest);
  const std::string kept = dump_yaml(*value);
  const auto lost = [&](char c) {
    return std::ranges::count(text, c) > std::ranges::count(kept, c);
  };
  static const std::regex own_tag("!<(?!tag:yaml.org,2002:(str|int|float|bool|null|seq|map)>)");
  const bool lost_tag = text.starts_with('!') && text != "!!null" && !kept.starts_with('!');
  const bool marked = lost_tag || text.starts_with("--- ") || std::regex_search(kept, own_tag);
  if (!has_rest && !marked && !lost('#') && !lost('%') && !lost('&')) return value;
  if (value->kind == YamlKind::list || value->kind == YamlKind::mapping) {
    origin.fail("YAML drops a part");
  }
  return std::make_shared<YamlValue>(YamlValue{YamlKind::scalar, origin, text});
} catch (const Error& error) {
  throw Error(error.code(), error.what() + quoting_advice(origin));
}

}  // namespace

std::string quoted_yaml(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += static_cast<unsigned char>(c) < ' ' ? fmt::format("\\u{:04x}", c) : std::string(1, c);
  }
  return quoted + '"';
}

std::string quoting_advice(const YamlOrigin& origin, const std::string& key) {
  if (origin.line > 0 || !origin.source->starts_with("--set " + key)) return {};
  const std::string given = origin.source->substr(origin.source->find(' ') + 1);
  const std::size_t value = given.find('=') + 1;
  if (value == given.size()) return {};
  return "; for text, write --set " +
         as_typed(given.substr(0, value) + quoted_yaml(given.substr(value)));
}

void rename_rate_to_lr(YamlValue& root) {
  const YamlEntry* optimizer = root.mapping.find("optimizer");
  if (optimizer == nullptr) return;
  YamlMapping& keys = optimizer->value->mapping;
  const YamlEntry *rate = keys.find("rate"), *lr = keys.find("lr");
  if (rate == nullptr) return;
  if (lr == nullptr) {
    keys.add({"lr", rate->origin, rate->value});
  } else if (lr->origin.source == rate->origin.source) {
    lr->origin.fail("'optimizer.lr' is another spelling of 'optimizer.rate'; keep one of them");
  } else {
    // `lr` is from the configuration, and `rate` from a later `--set`, which takes priority.
    *lr->value = *rate->value;
  }
  keys.remove("rate");
}

YamlPointer inherit(const YamlValue& own, const YamlValue& base) {
  auto merged = std::make_shared<YamlValue>(own);
  merged->mapping = {};
  for (YamlEntry entry : own.mapping.entries()) {
    const YamlEntry* inherited = base.mapping.find(entry.key);
    if (inherited != nullptr && entry.value->kind == YamlKind::mapping &&
        inherited->value->kind == YamlKind::mapping) {
      entry.value = inherit(*entry.value, *inherited->value);
    }
    merged->mapping.add(entry);
  }
  for (const YamlEntry& entry : base.mapping.entries()) {
    if (own.mapping.find(entry.key) == nullptr) merged->mapping.add(entry);
  }
  return merged;
}

void apply_override(YamlValue& root, const std::string& assignment) {
  const YamlOrigin origin{std::make_shared<const std::string>("--set " + assignment), 0};
  const auto equals = assignment.find('=');
  if (equals == std::string::npos || equals == 0) origin.fail("expected key.key=value");
  const YamlPointer value = parse_value(assignment.substr(equals + 1), origin);

  std::istringstream keys(assignment.substr(0, equals));
  YamlValue* node = &root;
  std::size_t depth = 0;
  for (std::string key; std::getline(keys, key, '.');) {
    if (++depth > limits::kYamlDepth) {
      origin.fail(fmt::format("nested deeper than the limit of {} levels", limits::kYamlDepth));
    }
    if (node->kind == YamlKind::null) *node = {YamlKind::mapping, origin};
    if (node->kind != YamlKind::mapping) {
      origin.fail(fmt::format("cannot set '{}', because its parent is not a mapping", key));
    }
    if (node->mapping.find(key) == nullptr) {
      node->mapping.add({key, origin, std::make_shared<YamlValue>()});
    }
    node = node->mapping.find(key)->value.get();
  }
  *node = *value;  // Assign in place, so that aliases of the old value see the new one.
  rename_rate_to_lr(root);
}

bool sets_key(const std::vector<std::string>& overrides, const std::string& section,
              const std::string& key) {
  YamlValue root;
  for (const std::string& assignment : overrides) apply_override(root, assignment);
  const YamlEntry* found = root.mapping.find(section);
  return found != nullptr && found->value->mapping.find(key) != nullptr;
}

}  // namespace oasis::config
