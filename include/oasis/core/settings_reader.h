#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace oasis {

/// Reads your own keys from one section of a YAML configuration.
///
/// Keys are relative to the section, and a dot selects a nested key: "critic.width". An absent key
/// gives `fallback`. Each function throws `oasis::Error` (usage) with the file and line if the
/// value has another type, or if the key is absent and there is no fallback.
class SettingsReader {
 public:
  virtual ~SettingsReader() = default;

  virtual double number(const std::string& key, std::optional<double> fallback = {}) const = 0;
  virtual std::int64_t integer(const std::string& key,
                               std::optional<std::int64_t> fallback = {}) const = 0;
  virtual bool boolean(const std::string& key, std::optional<bool> fallback = {}) const = 0;
  virtual std::string text(const std::string& key,
                           const std::optional<std::string>& fallback = {}) const = 0;
  virtual std::vector<double> numbers(
      const std::string& key, const std::optional<std::vector<double>>& fallback = {}) const = 0;
};

}  // namespace oasis
