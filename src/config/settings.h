#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The values that a configuration's keys have in use, and their differences.
namespace oasis::config {

/// What a change of a key does to a training run that has begun.
enum class Effect : std::uint8_t {
  unused,   ///< With the other settings, the key has no meaning. A change is not reported.
  none,     ///< The trained weights stay the same, apart from rounding.
  weights,  ///< The run continues to other weights.
  model,    ///< The checkpoints belong to another model, so the run cannot continue.
};

struct Setting {
  std::string value;  ///< One line of YAML, in which equal values have the same spelling.
  Effect effect = Effect::weights;
  /// The value is a path whose last part identifies the file or folder, wherever it is kept.
  bool is_movable = false;
  /// The value is a default that the start model or the user's program supplies. A run that has no
  /// record of this key is assumed to agree with it.
  bool is_inherited = false;
  std::string content = {};  ///< A hash of what the value names, if that is known.
};

/// Settings by their dotted keys, such as "optimizer.lr". Optional keys that are unset are absent.
using Settings = std::map<std::string, Setting>;

struct Change {
  std::string key, before, now;
  Effect effect;
};

/// Lists the keys whose values differ, and whose effect on either side is at least `least`.
std::vector<Change> changes(const Settings& before, const Settings& now,
                            Effect least = Effect::none);

/// Returns "KEY: BEFORE -> NOW; ...".
std::string describe(const std::vector<Change>& changes);

/// Returns the value of `key` without YAML's quotes, or an empty string if it is absent.
std::string text_of(const Settings& settings, const std::string& key);

std::map<std::string, std::string> values_of(const Settings& settings);

// These return a `Setting::value`.
std::string spelled(const std::string& text);
std::string spelled(const std::vector<std::string>& texts);
std::string spelled(double number);

}  // namespace oasis::config
