#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "config/settings.h"

namespace oasis::config {

/// One word of a YAML list and the line it stands in, counted from 1.
struct Word {
  std::string text;
  int line = 0;
};

/// A list of words inside a list, with the line where it begins.
struct WordRow {
  std::vector<Word> words;
  int line = 0;
};

/// The words that may stand in a place, in small letters, and what they mean.
template <typename T>
using Words = std::vector<std::pair<std::string, T>>;

/// A mapping of a YAML file, read strictly: every value has the type that is asked for, and keys
/// that nobody asked for are an error. All errors are `oasis::Error` (usage) with file and line.
class ConfigNode {
 public:
  /// `base: other.yaml` in the file adds what only that one has, mappings joined key by key; its
  /// place is relative to the file, or else it is a bundled file. The values of `overrides`,
  /// "a.b=c" with c in YAML, are put in place of the file's or added to them. A bundled base
  /// is first looked for in `configs/BUNDLED_FOLDER`.
  static ConfigNode load(const std::filesystem::path& path,
                         const std::vector<std::string>& overrides = {},
                         const std::filesystem::path& bundled_folder = {});
  /// `name` stands for the file in messages.
  static ConfigNode parse(const std::string& text, const std::string& name);
  ~ConfigNode();
  ConfigNode(ConfigNode&&) noexcept;

  bool has(const std::string& key) const;
  ConfigNode child(const std::string& key) const;
  /// Like `child`, but returns an empty mapping if the key is absent.
  ConfigNode section(const std::string& key) const;
  /// A list of mappings.
  std::vector<ConfigNode> items(const std::string& key) const;
  /// A list of lists of mappings.
  std::vector<std::vector<ConfigNode>> item_rows(const std::string& key) const;
  /// Whether the key is there and holds a list.
  bool is_list(const std::string& key) const;

  std::string text(const std::string& key) const;
  std::int64_t integer(const std::string& key) const;
  double number(const std::string& key) const;
  bool boolean(const std::string& key) const;
  std::vector<double> numbers(const std::string& key) const;
  std::vector<std::int64_t> integers(const std::string& key) const;
  /// Exactly `count` of them.
  std::vector<std::int64_t> integers(const std::string& key, std::size_t count) const;
  std::vector<bool> booleans(const std::string& key) const;
  std::vector<std::string> texts(const std::string& key) const;
  /// A list of lists of words.
  std::vector<WordRow> word_rows(const std::string& key) const;

  /// An empty value (also `~` or `null`) gives `absent` here, and is an error for all other
  /// readers.
  std::string text(const std::string& key, const std::string& absent) const;
  std::int64_t integer(const std::string& key, std::int64_t absent) const;
  double number(const std::string& key, double absent) const;
  bool boolean(const std::string& key, bool absent) const;

  /// What the word under `key` means, whatever its letters' case. Another word is an error that
  /// names the nearest or all of them.
  template <typename T>
  T choice(const std::string& key, const Words<T>& words) const {
    return meaning(key, text(key), words);
  }
  template <typename T>
  T choice(const std::string& key, const Words<std::type_identity_t<T>>& words, T absent) const {
    return has(key) ? choice<T>(key, words) : absent;
  }
  /// The same for a word that stands elsewhere in the line of `key`.
  template <typename T>
  T meaning(const std::string& key, const std::string& word, const Words<T>& words) const {
    std::vector<std::string> known;
    for (const auto& entry : words) known.push_back(entry.first);
    return words[place_among(known, key, word)].second;
  }

  /// Removes the key, also from what the parent mappings dump, if its value is `off` or empty.
  void remove_if_off(const std::string& key) const;

  /// This mapping as YAML text.
  std::string dump() const;
  std::string one_line() const;
  /// Returns this mapping as JSON for Python, which also accepts `Infinity` and `NaN`. Unquoted
  /// values such as `true` and `3` become booleans and numbers. JSON keys must be strings, so each
  /// key holds JSON itself, which keeps its type: 3 is written as "3", and abc as "\"abc\"".
  std::string json() const;

  /// Every value that is no mapping, as one line of YAML, by its dotted key: "loss.warp".
  std::map<std::string, std::string> flattened() const;

  /// Notes the value that `key` has in use. A key that is `Effect::unused` is noted only if
  /// present.
  void record(const std::string& key, Setting setting) const;
  /// Notes every value of this mapping, whose types are unknown, as affecting the weights.
  void record_all() const;
  /// What has been noted in the document's root and its children, apart from the items of lists.
  const Settings& recorded() const;

  /// The keys of this mapping, in the file's order; asking for them counts as knowing them.
  std::vector<std::string> keys() const;

  /// Throws if the mapping holds a key that has not been asked for, and names the nearest one that
  /// has.
  void reject_unknown() const;

  /// Throws an error that begins with the file and the line of `key`.
  [[noreturn]] void fail(const std::string& key, const std::string& message) const;
  /// The same for a line that is known already.
  [[noreturn]] void fail_at(int line, const std::string& message) const;

 private:
  struct State;
  explicit ConfigNode(std::unique_ptr<State> state);
  static ConfigNode load_with_base(const std::filesystem::path& path,
                                   const std::filesystem::path& bundled_folder, int depth);
  /// Throws if the key is not there, and names the one that may be meant by it.
  void require(const std::string& key) const;
  template <typename T>
  T get(const std::string& key, const char* type) const;
  std::size_t place_among(const std::vector<std::string>& known, const std::string& key,
                          const std::string& word) const;

  std::unique_ptr<State> state_;
};

/// The one of `candidates` that takes the fewest single-letter edits from `word`, if at most a
/// third of its letters; otherwise empty.
std::string nearest_name(const std::string& word, const std::vector<std::string>& candidates);

}  // namespace oasis::config
