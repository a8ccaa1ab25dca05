#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>
#include <type_traits>

#include "config/config_node.h"
#include "config/words.h"
#include "core/files/home_path.h"

namespace oasis::config {

// Each `read` overload takes the default in `value`, and overwrites it if `node` has the key. It
// records the result with `effect`, which says what a change of the key does to a begun run.

template <typename T>
void require_range(const ConfigNode& node, const std::string& key, T value, T least, T most) {
  if (value >= least && value <= most) return;
  if (most == std::numeric_limits<T>::max()) {
    node.fail(key, fmt::format("{} must be at least {}, not {}", key, least, value));
  }
  node.fail(key, fmt::format("{} must be from {} to {}, not {}", key, least, most, value));
}

inline void read(const ConfigNode& node, const std::string& key, std::int64_t& value,
                 std::int64_t least, std::int64_t most, Effect effect = Effect::weights) {
  value = node.integer(key, value);
  require_range(node, key, value, least, most);
  node.record(key, {fmt::to_string(value), effect});
}

inline void read(const ConfigNode& node, const std::string& key, std::int64_t& value,
                 std::int64_t least, Effect effect = Effect::weights) {
  read(node, key, value, least, std::numeric_limits<std::int64_t>::max(), effect);
}

inline void read(const ConfigNode& node, const std::string& key, double& value, double least,
                 double most = std::numeric_limits<double>::max(),
                 Effect effect = Effect::weights) {
  value = node.number(key, value);
  require_range(node, key, value, least, most);
  node.record(key, {spelled(value), effect});
}

inline void read(const ConfigNode& node, const std::string& key, bool& value,
                 Effect effect = Effect::weights) {
  value = node.boolean(key, value);
  node.record(key, {fmt::to_string(value), effect});
}

/// `words` must have a word for the default.
template <typename T>
void read(const ConfigNode& node, const std::string& key, T& value,
          const Words<std::type_identity_t<T>>& words, Effect effect = Effect::weights) {
  value = node.choice(key, words, value);
  node.record(key,
              {std::ranges::find(words, value, &std::pair<std::string, T>::second)->first, effect});
}

/// Whether `key` has the value `word`. An absent key has it if `is_default`. If so, it is recorded.
inline bool read_word(const ConfigNode& node, const std::string& key, const std::string& word,
                      bool is_default, Effect effect = Effect::weights) {
  const bool is_word = node.has(key) ? small_letters(node.text(key)) == word : is_default;
  if (is_word) node.record(key, {word, effect});
  return is_word;
}

/// Reads a number from 0 to `most`, or the word "off", which is stored as 0.
inline void read_or_off(const ConfigNode& node, const std::string& key, double& value,
                        double most = std::numeric_limits<double>::max()) {
  if (read_word(node, key, "off", /*is_default=*/false)) {
    value = 0;
  } else {
    read(node, key, value, 0.0, most);
  }
  if (value == 0) node.record(key, {"off"});
}

/// Records `path` as the value of `key`, unless it is empty, and returns it.
inline std::filesystem::path record_path(const ConfigNode& node, const std::string& key,
                                         std::filesystem::path path,
                                         Effect effect = Effect::weights, bool is_movable = true) {
  if (path.empty()) return path;
  node.record(key, {spelled((path / "").parent_path().string()), effect, is_movable});
  return path;
}

/// Reads a required path, without looking for the file.
inline std::filesystem::path read_path(const ConfigNode& node, const std::string& key,
                                       Effect effect = Effect::weights) {
  return record_path(node, key, path_from(node.text(key)), effect);
}

/// The same for something that a run has made, such as RUN/model. All runs use the same names.
inline std::filesystem::path read_result_path(const ConfigNode& node, const std::string& key,
                                              Effect effect = Effect::weights) {
  return record_path(node, key, path_from(node.text(key)), effect, /*is_movable=*/false);
}

}  // namespace oasis::config
