#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

/// The project's only YAML reader. Other code uses it through `ConfigNode`.
namespace oasis::config {

/// The source location of a key or value, for error messages.
struct YamlOrigin {
  std::shared_ptr<const std::string> source;  ///< a file's name, or "--set a.b=c"
  int line = 0;                               ///< counted from 1; 0 in a `--set`
  int column = 0;                             ///< in bytes, counted from 0

  /// The text that was parsed, which `parse_yaml` fills in.
  std::shared_ptr<const std::string> document = {};

  /// Throws `oasis::Error` (usage): `<source>:<line>: <message> (line <line> reads "<text>")`.
  /// Invisible characters are escaped, and the passwords and queries of URLs are replaced.
  [[noreturn]] void fail(const std::string& message) const;
};

struct YamlValue;
/// A YAML alias points to the same value as its anchor. There are no cycles.
using YamlPointer = std::shared_ptr<YamlValue>;

struct YamlEntry {
  std::string key;
  YamlOrigin origin;  ///< Where the key was written.
  YamlPointer value;
  bool plain_key = true;  ///< As `YamlValue::plain`.
};

/// A mapping that keeps its entries in file order. Keys are unique.
class YamlMapping {
 public:
  const std::vector<YamlEntry>& entries() const { return entries_; }
  /// Returns null if the key is absent.
  const YamlEntry* find(const std::string& key) const;
  /// The key must be absent.
  void add(YamlEntry entry);
  void remove(const std::string& key);

 private:
  std::vector<YamlEntry> entries_;
  std::map<std::string, std::size_t> by_key_;
};

enum class YamlKind : std::uint8_t { null, scalar, list, mapping };

struct YamlValue {
  YamlKind kind = YamlKind::null;
  YamlOrigin origin = {};
  std::string text = {};                ///< Set for a scalar only.
  std::vector<YamlPointer> items = {};  ///< Set for a list only.
  YamlMapping mapping = {};
  std::string tag = {};  ///< The explicit YAML tag; empty if there is none.
  bool flow = false;     ///< True for flow style: `[a, b]` or `{a: b}`.
  bool plain = true;     ///< False for a scalar that is quoted, a block, or tagged `!!str`.
};

/// Parses the first document of `text` in linear time. `start` is the origin that errors cite: its
/// line is 1 for a file and 0 for a `--set`. Throws `oasis::Error` (usage) for a syntax error, a
/// duplicate key, a cyclic alias, or a document beyond the limits of core/files/input_limits.h once
/// aliases are expanded. `has_rest` is set to whether more than comments follows the document.
YamlPointer parse_yaml(const std::string& text, const YamlOrigin& start, bool* has_rest = nullptr);

/// Serialises `value` with yaml-cpp. Checkpoints and packed samples store this text.
std::string dump_yaml(const YamlValue& value);

/// Serialises `value` in flow style, without a line break.
std::string one_line_yaml(YamlValue value);

/// The same, but text such as "12" or "off" stays in quotes, for readers that infer types.
std::string typed_one_line_yaml(YamlValue value);

}  // namespace oasis::config
