#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

/// The one YAML reader. Others use it through `ConfigNode`.
namespace oasis::config {

/// Where something was written.
struct YamlOrigin {
  std::shared_ptr<const std::string> source;  ///< a file's name, or "--set a.b=c"
  int line = 0;                               ///< counted from 1; 0 in a `--set`

  /// Throws `oasis::Error` (usage): "<source>:<line>: <message>".
  [[noreturn]] void fail(const std::string& message) const;
};

struct YamlValue;
/// Aliases share a value. There are no cycles.
using YamlPointer = std::shared_ptr<YamlValue>;

struct YamlEntry {
  std::string key;
  YamlOrigin origin;  ///< of the key
  YamlPointer value;
};

/// Entries in the order of the file, each key once.
class YamlMapping {
 public:
  const std::vector<YamlEntry>& entries() const { return entries_; }
  /// Null if the key is absent.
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
  std::string text = {};                ///< of a scalar
  std::vector<YamlPointer> items = {};  ///< of a list
  YamlMapping mapping = {};
  std::string tag = {};  ///< if one is stated
  bool flow = false;     ///< written in brackets or braces
};

/// Parses the first document of `text` in linear time. `start` names it: its line is 1 for a file
/// and 0 for a `--set`. Throws `oasis::Error` (usage) for a syntax error, a repeated key, a cyclic
/// alias, or a document beyond the limits of core/files/input_limits.h once aliases are expanded.
YamlPointer parse_yaml(std::string text, const YamlOrigin& start);

/// The value as yaml-cpp writes it. Checkpoints and packed samples store this text.
std::string dump_yaml(const YamlValue& value);

/// The other spelling of `key` in the mapping at `path` ("optimizer."), or an empty string. Two
/// spellings count as one key when files and overrides are merged; readers ask for either.
std::string other_spelling(const std::string& path, const std::string& key);

}  // namespace oasis::config
