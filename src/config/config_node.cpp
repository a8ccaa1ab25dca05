#include "config/config_node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cmath>
#include <regex>
#include <set>
#include <system_error>

#include "config/shipped_config.h"
#include "config/words.h"
#include "config/yaml_merge.h"
#include "config/yaml_tree.h"
#include "core/files/home_path.h"
#include "core/files/input_limits.h"
#include "core/files/read_file.h"
#include "oasis/core/error.h"

namespace oasis::config {

struct ConfigNode::State {
  YamlPointer node;
  std::string path;  ///< "decoder." inside a nested mapping
  std::shared_ptr<Settings> recorded = std::make_shared<Settings>();
  std::set<std::string> asked = {};

  /// The key must be present.
  const YamlPointer& at(const std::string& key) const { return node->mapping.find(key)->value; }
};

namespace {

/// Removes the underscores of a number in groups of three digits, such as 50_000. Other text, such
/// as 2024_01_15 or 001_002, is returned unchanged.
std::string without_digit_separators(std::string text) {
  constexpr std::size_t longest = 64;  // std::regex overflows the stack on very long text.
  if (text.size() > longest || text.find('_') == std::string::npos) return text;
  static const std::regex grouped(R"([-+]?[1-9]\d{0,2}(_\d{3})+(\.\d*)?([eE][-+]?\d+)?)");
  if (std::regex_match(text, grouped)) std::erase(text, '_');
  return text;
}

template <typename T>
bool decode_value(const YamlValue& value, T& result) {
  const YAML::Node node(std::is_arithmetic_v<T> ? without_digit_separators(value.text)
                                                : value.text);
  return value.kind == YamlKind::scalar && YAML::convert<T>::decode(node, result);
}

/// Also accepts a whole number with an exponent, such as 3e5.
bool decode_value(const YamlValue& value, std::int64_t& result) {
  if (decode_value<std::int64_t>(value, result)) return true;
  long double number = 0;
  if (value.text.find_first_of("eE") == std::string::npos || !decode_value(value, number) ||
      number != std::floor(number) || std::abs(number) >= 0x1p63L) {
    return false;
  }
  result = static_cast<std::int64_t>(number);
  return true;
}

/// Throws if `item` is the rest of a number that a comma has split, as 000 is in [50,000].
void refuse_digit_group(const YamlValue& item) {
  const std::string digits = item.text.substr(0, item.text.find_first_not_of("0123456789"));
  if (digits.size() != 3 || digits.front() != '0') return;
  item.origin.fail(fmt::format(
      "the list has the item {}, because a comma separates items: use _ as a thousands separator, "
      "write numbers without leading zeros, and quote names",
      item.text));
}

template <typename T>
bool decode_value(const YamlValue& value, std::vector<T>& result) {
  for (const YamlPointer& item : value.items) {
    if (std::is_arithmetic_v<T> && !result.empty()) refuse_digit_group(*item);
    T decoded{};
    if (!decode_value(*item, decoded)) return false;
    result.push_back(decoded);
  }
  return value.kind == YamlKind::list;
}

std::string scalar_as_json(const YamlValue& value) {
  if (!value.plain) return quoted_yaml(value.text);
  // yaml-cpp would also take y and n for booleans.
  if (bool flag = false; value.text.size() > 1 && decode_value(value, flag)) {
    return fmt::to_string(flag);
  }
  if (std::int64_t whole = 0; decode_value<std::int64_t>(value, whole)) {
    return fmt::to_string(whole);
  }
  double number = 0;
  if (!decode_value(value, number)) return quoted_yaml(value.text);
  if (std::isfinite(number)) return fmt::format("{:.16e}", number);
  return std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity";
}

bool spells_number(const YamlValue& value) {
  double number = 0;
  return value.plain && decode_value(value, number);
}

/// A key with a leading zero, such as 011, is a name.
std::string key_as_json(const YamlEntry& entry) {
  std::int64_t whole = 0;
  const bool is_integer =
      entry.plain_key && (entry.key == "0" || !entry.key.starts_with('0')) &&
      decode_value<std::int64_t>({.kind = YamlKind::scalar, .text = entry.key}, whole);
  return is_integer ? fmt::to_string(whole) : quoted_yaml(entry.key);
}

std::string as_json(const YamlValue& value) {
  if (value.kind == YamlKind::null) return "null";
  if (value.kind == YamlKind::scalar) return scalar_as_json(value);
  std::vector<std::string> parts;
  bool follows_number = false;
  for (const YamlPointer& item : value.items) {
    if (follows_number && spells_number(*item)) refuse_digit_group(*item);
    follows_number = spells_number(*item);
    parts.push_back(as_json(*item));
  }
  if (value.kind == YamlKind::list) return fmt::format("[{}]", fmt::join(parts, ","));
  for (const YamlEntry& entry : value.mapping.entries()) {
    parts.push_back(quoted_yaml(key_as_json(entry)) + ":" + as_json(*entry.value));
  }
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

/// Returns a copy of `value` in which numbers and booleans have the spelling of a `Setting`.
YamlValue respelled(YamlValue value) {
  for (YamlPointer& item : value.items) item = std::make_shared<YamlValue>(respelled(*item));
  YamlMapping mapping;
  for (YamlEntry entry : value.mapping.entries()) {
    entry.value = std::make_shared<YamlValue>(respelled(*entry.value));
    mapping.add(std::move(entry));
  }
  value.mapping = std::move(mapping);
  if (value.kind != YamlKind::scalar) return value;
  const std::string json = scalar_as_json(value);
  if (json.starts_with('"')) return value;
  // Integers keep all their digits, which a double may lack.
  double number = 0;
  const bool is_real =
      json.find_first_of(".IN") != std::string::npos && decode_value(value, number);
  value.text = is_real ? spelled(number) : json;
  return value;
}

/// What `base: name` means in `file`: another file relative to it, or else a bundled one.
std::filesystem::path find_base(const std::filesystem::path& file,
                                const std::filesystem::path& name,
                                const std::filesystem::path& bundled_folder) {
  std::filesystem::path beside = file.parent_path() / name;
  std::error_code error;
  if (std::filesystem::exists(beside, error) && !std::filesystem::equivalent(beside, file, error)) {
    return beside;
  }
  std::filesystem::path shipped = find_shipped_config(bundled_folder / name);
  if (shipped.empty()) shipped = find_shipped_config(name);
  return shipped.empty() ? beside : shipped;
}

}  // namespace

ConfigNode::ConfigNode(std::unique_ptr<State> state) : state_(std::move(state)) {
  const YamlValue& node = *state_->node;
  if (node.kind == YamlKind::mapping) return;
  const std::string& path = state_->path;
  node.origin.fail(
      fmt::format("{} {}should be a mapping of keys to values",
                  path.empty() ? "the file" : fmt::format("'{}'", path.substr(0, path.size() - 1)),
                  node.kind == YamlKind::null ? "is empty, but " : ""));
}
ConfigNode::~ConfigNode() = default;
ConfigNode::ConfigNode(ConfigNode&&) noexcept = default;

ConfigNode ConfigNode::load_with_base(const std::filesystem::path& path,
                                      const std::filesystem::path& bundled_folder, int depth) {
  ConfigNode root =
      parse(read_bounded_file(path, limits::kYamlBytes, "YAML", ExitCode::usage), path.string());
  if (!root.has("base")) return root;
  if (static_cast<std::size_t>(depth) == limits::kYamlBases) {
    root.fail(
        "base",
        fmt::format("'base' is nested deeper than the limit of {} files; do they form a cycle?",
                    limits::kYamlBases));
  }
  const std::filesystem::path base_path =
      find_base(path, path_from(root.text("base")), bundled_folder);
  if (std::error_code error; !std::filesystem::exists(base_path, error)) {
    root.fail("base", fmt::format("the base {} does not exist, and no bundled file has that name",
                                  base_path.string()));
  }
  if (std::error_code error; !std::filesystem::is_regular_file(base_path, error)) {
    // Reading a pipe or /dev/stdin may block for ever.
    root.fail("base", fmt::format("the base {} is not a regular file", base_path.string()));
  }
  const ConfigNode base = load_with_base(base_path, bundled_folder, depth + 1);
  root.state_->node->mapping.remove("base");
  root.state_->node = inherit(*root.state_->node, *base.state_->node);
  return root;
}

ConfigNode ConfigNode::load(const std::filesystem::path& path,
                            const std::vector<std::string>& overrides,
                            const std::filesystem::path& bundled_folder) {
  ConfigNode root = load_with_base(path, bundled_folder, 0);
  for (const std::string& assignment : overrides) apply_override(*root.state_->node, assignment);
  return root;
}

void ConfigNode::remove_if_off(const std::string& key) const {
  if (!has(key)) return;
  const YamlValue& value = *state_->at(key);
  if (value.kind == YamlKind::null || small_letters(value.text) == "off") {
    state_->node->mapping.remove(key);
  }
}

std::string ConfigNode::dump() const { return dump_yaml(*state_->node); }

std::string ConfigNode::one_line() const { return typed_one_line_yaml(*state_->node); }

std::string ConfigNode::json() const { return as_json(*state_->node); }

std::map<std::string, std::string> ConfigNode::flattened() const {
  std::map<std::string, std::string> values;
  for (const YamlEntry& entry : state_->node->mapping.entries()) {
    if (entry.value->kind == YamlKind::mapping) {
      values.merge(child(entry.key).flattened());
      continue;
    }
    values[state_->path + entry.key] = one_line_yaml(*entry.value);
  }
  return values;
}

ConfigNode ConfigNode::parse(const std::string& text, const std::string& name) {
  const YamlOrigin start{std::make_shared<const std::string>(name), 1};
  const YamlPointer root = parse_yaml(text, start);
  rename_rate_to_lr(*root);
  return ConfigNode(std::make_unique<State>(State{root, ""}));
}

bool ConfigNode::has(const std::string& key) const {
  state_->asked.insert(key);
  return state_->node->mapping.find(key) != nullptr;
}

void ConfigNode::require(const std::string& key) const {
  if (has(key)) return;
  std::vector<std::string> unasked;
  for (const YamlEntry& entry : state_->node->mapping.entries()) {
    if (!state_->asked.contains(entry.key)) unasked.push_back(entry.key);
  }
  const std::string near = key.size() < 3 ? "" : nearest_name(key, unasked);
  fail(near, fmt::format("'{}{}' is missing{}", state_->path, key,
                         near.empty() ? "" : fmt::format("; is '{}' a misspelling of it?", near)));
}

ConfigNode ConfigNode::child(const std::string& key) const {
  require(key);
  return section(key);
}

ConfigNode ConfigNode::section(const std::string& key) const {
  const YamlPointer node =
      has(key) ? state_->at(key)
               : std::make_shared<YamlValue>(YamlValue{YamlKind::mapping, state_->node->origin});
  return ConfigNode(
      std::make_unique<State>(State{node, state_->path + key + ".", state_->recorded}));
}

void ConfigNode::record(const std::string& key, Setting setting) const {
  if (setting.effect == Effect::unused && !has(key)) return;
  state_->recorded->insert_or_assign(state_->path + key, std::move(setting));
}

void ConfigNode::record_all() const {
  for (const YamlEntry& entry : state_->node->mapping.entries()) {
    if (entry.value->kind == YamlKind::mapping) {
      child(entry.key).record_all();
    } else {
      record(entry.key, {one_line_yaml(respelled(*entry.value))});
    }
  }
}

const Settings& ConfigNode::recorded() const { return *state_->recorded; }

bool ConfigNode::is_list(const std::string& key) const {
  return has(key) && state_->at(key)->kind == YamlKind::list;
}

std::vector<ConfigNode> ConfigNode::items(const std::string& key) const {
  if (!is_list(key)) fail(key, fmt::format("'{}{}' should be a list", state_->path, key));
  std::vector<ConfigNode> entries;
  for (const YamlPointer& entry : state_->at(key)->items) {
    const auto place = fmt::format("{}{}[{}].", state_->path, key, entries.size());
    entries.push_back(ConfigNode(std::make_unique<State>(State{entry, place})));
  }
  return entries;
}

std::vector<std::vector<ConfigNode>> ConfigNode::item_rows(const std::string& key) const {
  if (!is_list(key)) fail(key, fmt::format("'{}{}' should be a list of lists", state_->path, key));
  std::vector<std::vector<ConfigNode>> rows;
  for (const YamlPointer& list : state_->at(key)->items) {
    const std::string place = fmt::format("{}{}[{}]", state_->path, key, rows.size());
    if (list->kind != YamlKind::list)
      list->origin.fail(fmt::format("'{}' should be a list", place));
    rows.emplace_back();
    for (const YamlPointer& entry : list->items) {
      const auto entry_place = fmt::format("{}[{}].", place, rows.back().size());
      rows.back().push_back(ConfigNode(std::make_unique<State>(State{entry, entry_place})));
    }
  }
  return rows;
}

template <typename T>
T ConfigNode::get(const std::string& key, const char* type) const {
  require(key);
  const YamlValue& value = *state_->at(key);
  T result{};
  if (decode_value(value, result)) return result;
  const char* empty = value.kind == YamlKind::null ? ", but has no value (empty, ~ or null)" : "";
  const std::string advice =
      std::is_same_v<T, std::string> ? quoting_advice(value.origin, state_->path + key + "=") : "";
  fail(key, fmt::format("'{}{}' should be {}{}{}", state_->path, key, type, empty, advice));
}

std::string ConfigNode::text(const std::string& key) const { return get<std::string>(key, "text"); }
std::int64_t ConfigNode::integer(const std::string& key) const {
  return get<std::int64_t>(key, "an integer");
}
double ConfigNode::number(const std::string& key) const { return get<double>(key, "a number"); }
bool ConfigNode::boolean(const std::string& key) const { return get<bool>(key, "true or false"); }
std::vector<double> ConfigNode::numbers(const std::string& key) const {
  return get<std::vector<double>>(key, "a list of numbers");
}
std::vector<std::int64_t> ConfigNode::integers(const std::string& key) const {
  return get<std::vector<std::int64_t>>(key, "a list of integers");
}
std::vector<std::int64_t> ConfigNode::integers(const std::string& key, std::size_t count) const {
  auto values = integers(key);
  if (values.size() != count) fail(key, fmt::format("'{}' should have {} entries", key, count));
  return values;
}
std::vector<bool> ConfigNode::booleans(const std::string& key) const {
  return get<std::vector<bool>>(key, "a list of booleans");
}
std::vector<std::string> ConfigNode::texts(const std::string& key) const {
  return get<std::vector<std::string>>(key, "a list of strings");
}

std::vector<WordRow> ConfigNode::word_rows(const std::string& key) const {
  require(key);
  if (!is_list(key)) {
    fail(key, fmt::format("'{}{}' should be a list of lists of strings", state_->path, key));
  }
  const auto require_kind = [&](const YamlValue& value, YamlKind kind) {
    if (value.kind == kind) return;
    value.origin.fail(fmt::format("'{}{}' should contain lists of strings", state_->path, key));
  };
  std::vector<WordRow> rows;
  for (const YamlPointer& entry : state_->at(key)->items) {
    require_kind(*entry, YamlKind::list);
    WordRow row{{}, entry->origin.line};
    for (const YamlPointer& word : entry->items) {
      require_kind(*word, YamlKind::scalar);
      row.words.push_back({word->text, word->origin.line});
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

std::string ConfigNode::text(const std::string& key, const std::string& absent) const {
  return has(key) && state_->at(key)->kind != YamlKind::null ? text(key) : absent;
}
std::int64_t ConfigNode::integer(const std::string& key, std::int64_t absent) const {
  return has(key) ? integer(key) : absent;
}
double ConfigNode::number(const std::string& key, double absent) const {
  return has(key) ? number(key) : absent;
}
bool ConfigNode::boolean(const std::string& key, bool absent) const {
  return has(key) ? boolean(key) : absent;
}

std::size_t ConfigNode::place_among(const std::vector<std::string>& known, const std::string& key,
                                    const std::string& word) const {
  const auto found = std::find(known.begin(), known.end(), small_letters(word));
  if (found != known.end()) return static_cast<std::size_t>(found - known.begin());
  const std::string near = nearest_name(word, known);
  fail(key, fmt::format("{}'{}' is not one of {}{}", key == word ? "" : key + ": ", word,
                        fmt::join(known, ", "),
                        near.empty() ? "" : fmt::format("; did you mean '{}'?", near)));
}

std::vector<std::string> ConfigNode::keys() const {
  std::vector<std::string> found;
  for (const YamlEntry& entry : state_->node->mapping.entries()) {
    found.push_back(entry.key);
    state_->asked.insert(entry.key);
  }
  return found;
}

void ConfigNode::reject_unknown() const {
  for (const YamlEntry& entry : state_->node->mapping.entries()) {
    if (state_->asked.contains(entry.key)) continue;
    const std::string near = nearest_name(entry.key, {state_->asked.begin(), state_->asked.end()});
    entry.origin.fail(fmt::format("unknown key '{}{}'{}", state_->path, entry.key,
                                  near.empty() ? "" : fmt::format("; did you mean '{}'?", near)));
  }
}

void ConfigNode::fail(const std::string& key, const std::string& message) const {
  const YamlValue* value = state_->node.get();
  const std::size_t dot = key.find('.');
  const bool is_nested = dot != std::string::npos && value->mapping.find(key) == nullptr;
  for (const std::string& part :
       is_nested ? std::vector{key.substr(0, dot), key.substr(dot + 1)} : std::vector{key}) {
    const YamlEntry* entry = value->mapping.find(part);
    // A mapping's first line is about another key, so it is not quoted.
    if (entry == nullptr && value->kind == YamlKind::mapping) {
      YamlOrigin{value->origin.source, value->origin.line}.fail(message);
    }
    if (entry == nullptr) break;
    value = entry->value.get();
  }
  value->origin.fail(message);
}

void ConfigNode::fail_at(int line, const std::string& message) const {
  const YamlOrigin& origin = state_->node->origin;
  YamlOrigin{origin.source, line, 0, origin.document}.fail(message);
}

std::string nearest_name(const std::string& word, const std::vector<std::string>& candidates) {
  std::string best;
  std::size_t best_distance = word.size() / 3 + 1;
  for (const std::string& candidate : candidates) {
    const auto [shorter, longer] = std::minmax({word.size(), candidate.size()});
    if (longer - shorter > best_distance) continue;
    std::vector<std::size_t> row(candidate.size() + 1);
    for (std::size_t j = 0; j < row.size(); ++j) row[j] = j;
    for (std::size_t i = 1; i <= word.size(); ++i) {
      std::size_t diagonal = row[0];
      row[0] = i;
      for (std::size_t j = 1; j < row.size(); ++j) {
        const std::size_t change = diagonal + (word[i - 1] == candidate[j - 1] ? 0 : 1);
        diagonal = row[j];
        row[j] = std::min({row[j] + 1, row[j - 1] + 1, change});
      }
    }
    if (row.back() < best_distance || (row.back() == best_distance && best.empty())) {
      best = candidate;
      best_distance = row.back();
    }
  }
  return best;
}

}  // namespace oasis::config
