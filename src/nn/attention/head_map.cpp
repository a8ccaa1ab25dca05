#include "oasis/nn/head_map.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "config/config_node.h"
#include "core/files/write_file.h"
#include "nn/attention/head_map_text.h"
#include "nn/attention/mask/expression_pattern.h"
#include "nn/attention/read_window.h"
#include "nn/attention/routed_attention.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

using config::ConfigNode;

/// Each caches its masks, so their number bounds that memory.
constexpr std::size_t kMostDefinitions = 16;

/// Entries `NAME=EXPRESSION` by name.
using Definitions = std::map<std::string, std::string>;

Definitions read_definitions(const ConfigNode& root, std::int64_t format) {
  Definitions definitions;
  if (!root.has("patterns")) return definitions;
  if (format < 2) root.fail("patterns", "'patterns' needs format: 2");
  const ConfigNode node = root.child("patterns");
  if (node.keys().size() > kMostDefinitions) {
    root.fail("patterns", fmt::format("a head map may define {} patterns", kMostDefinitions));
  }
  for (const std::string& name : node.keys()) {
    const std::string entry = name + "=" + node.text(name);
    if (is_definition(name)) node.fail(name, "the name of a pattern cannot contain '='");
    try {
      definitions[name] = find_pattern(entry).name();
    } catch (const Error& error) {
      node.fail(name, error.what());
    }
  }
  return definitions;
}

/// The section `patterns:`, or nothing.
std::string definitions_text(const HeadMap& map) {
  Definitions meanings;
  for (const auto& row : map.layers) {
    for (const std::string& entry : row) {
      find_pattern(entry);  // never write what cannot be read back
      const std::string& other = meanings.try_emplace(pattern_name(entry), entry).first->second;
      if (other == entry) continue;
      throw Error(ExitCode::usage,
                  fmt::format("the head map has both '{}' and '{}'; rename one", other, entry));
    }
  }
  const std::vector<std::string> defined = defined_patterns(map);
  if (defined.size() > kMostDefinitions) {
    throw Error(ExitCode::usage, fmt::format("a head map may define {} patterns, not {}",
                                             kMostDefinitions, defined.size()));
  }
  std::string text = defined.empty() ? "" : "patterns:\n";
  for (const std::string& entry : defined) {
    const std::string name = pattern_name(entry);
    text += fmt::format("  {}: {:?}\n", name, entry.substr(name.size() + 1));
  }
  return text;
}

std::vector<std::string> read_row(const ConfigNode& node, const config::WordRow& row,
                                  std::size_t layer, std::int64_t heads,
                                  const Definitions& definitions) {
  if (static_cast<std::int64_t>(row.words.size()) != heads) {
    node.fail_at(row.line, fmt::format("layer {} of the head map has {} heads, the model {}", layer,
                                       row.words.size(), heads));
  }
  std::vector<std::string> patterns;
  for (const auto& word : row.words) {
    if (is_definition(word.text)) node.fail_at(word.line, "define patterns under 'patterns:'");
    const auto defined = definitions.find(word.text);
    try {
      patterns.push_back(defined != definitions.end() ? defined->second
                                                      : find_pattern(word.text).name());
    } catch (const Error& error) {
      node.fail_at(word.line, error.what());
    }
  }
  return patterns;
}

HeadPatterns read_layers(const ConfigNode& node, std::int64_t layers, std::int64_t heads,
                         const Definitions& definitions) {
  const auto rows = node.word_rows("layers");
  const auto expected = static_cast<std::size_t>(layers);
  if (rows.size() != expected) {
    const auto message =
        fmt::format("the head map has {} layers, the model {}", rows.size(), layers);
    if (rows.size() > expected) node.fail_at(rows[expected].line, message);
    node.fail("layers", message);
  }
  HeadPatterns patterns;
  for (std::size_t i = 0; i < rows.size(); ++i)
    patterns.push_back(read_row(node, rows[i], i, heads, definitions));
  return patterns;
}

std::optional<double> read_fraction(const ConfigNode& node, const std::string& key) {
  if (!node.has(key)) return std::nullopt;
  const double value = node.number(key);
  if (!(value >= 0 && value <= 1)) node.fail(key, fmt::format("'{}' should be from 0 to 1", key));
  return value;
}

void read_videos(const ConfigNode& node, HeadMap& map) {
  map.videos = node.integer("count");
  if (map.videos < 0) node.fail("count", "'videos.count' is negative");
  map.videos_hash = node.text("hash", "");
  node.reject_unknown();
}

/// Text as YAML has it in single quotes, where every character but the quote stands for itself.
std::string quoted(const std::string& text) {
  std::string result = "'";
  for (const char c : text) result += c == '\'' ? "''" : std::string(1, c);
  return result + "'";
}

}  // namespace

AttentionWindow read_window(const ConfigNode& node) {
  const auto sizes = node.integers("window", 3);
  const AttentionWindow window{sizes[0], sizes[1], sizes[2]};
  try {
    check_window(window);
  } catch (const Error& error) {
    node.fail("window", error.what());
  }
  return window;
}

HeadMap read_head_map(const std::filesystem::path& path, std::int64_t layers, std::int64_t heads) {
  const ConfigNode node = ConfigNode::load(path);
  const std::int64_t format = node.integer("format");
  if (format != 1 && format != 2) node.fail("format", "this program reads formats 1 and 2 only");
  HeadMap map;
  map.window = read_window(node);
  map.rho = read_fraction(node, "rho");
  map.budget = read_fraction(node, "budget");
  map.score = node.text("score", "");
  if (node.has("videos")) read_videos(node.child("videos"), map);
  map.model = node.text("model", "");
  map.note = node.text("note", "");
  map.layers = read_layers(node, layers, heads, read_definitions(node, format));
  node.reject_unknown();
  return map;
}

std::string head_map_text(const HeadMap& map) {
  check_window(map.window);
  const std::string definitions = definitions_text(map);
  std::string text = fmt::format("format: {}\nwindow: [{}, {}, {}]\n", definitions.empty() ? 1 : 2,
                                 map.window.frames, map.window.rows, map.window.cols);
  if (map.rho) text += fmt::format("rho: {}\n", *map.rho);
  if (map.budget) text += fmt::format("budget: {}\n", *map.budget);
  if (!map.score.empty()) text += fmt::format("score: {}\n", map.score);
  if (map.videos > 0 || !map.videos_hash.empty()) {
    text += fmt::format("videos: {{count: {}", map.videos);
    if (!map.videos_hash.empty()) text += fmt::format(", hash: {:?}", map.videos_hash);
    text += "}\n";
  }
  if (!map.model.empty()) text += fmt::format("model: {:?}\n", map.model);
  if (!map.note.empty()) text += fmt::format("note: {}\n", quoted(map.note));
  text += definitions + "layers:\n";
  for (std::vector<std::string> row : map.layers) {
    for (std::string& entry : row) entry = pattern_name(entry);
    text += fmt::format("  - [{}]\n", fmt::join(row, ", "));
  }
  return text;
}

void write_head_map(const std::filesystem::path& path, const HeadMap& map) {
  write_file(path, head_map_text(map));
}

HeadMap all_global(std::int64_t layers, std::int64_t heads) {
  HeadMap map;
  const std::vector<std::string> row(static_cast<std::size_t>(heads), "global");
  map.layers.assign(static_cast<std::size_t>(layers), row);
  return map;
}

std::int64_t count_heads(const HeadMap& map, const std::string& pattern) {
  std::int64_t count = 0;
  for (const auto& row : map.layers) {
    for (const std::string& entry : row)
      count += entry == pattern || pattern_name(entry) == pattern;
  }
  return count;
}

std::vector<std::string> defined_patterns(const HeadMap& map) {
  std::set<std::string> entries;
  for (const auto& row : map.layers) entries.insert(row.begin(), row.end());
  std::erase_if(entries, [](const std::string& entry) { return !is_definition(entry); });
  return {entries.begin(), entries.end()};
}

const AttentionPattern& resolve_pattern(std::string_view name, AttentionWindow window) {
  if (name != "window") return find_pattern(name);
  return find_pattern(fmt::format("window:{}x{}x{}", window.frames, window.rows, window.cols));
}

}  // namespace oasis::nn
