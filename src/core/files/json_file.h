#pragma once

#include <cstddef>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/files/input_limits.h"
#include "oasis/core/error.h"

// The JSON reader for every input file. Its time and memory are linear in the length of the text,
// so that a damaged or malicious file cannot hang a program.

namespace oasis {

struct JsonLimits {
  std::size_t bytes = limits::kJsonBytes;
  std::size_t values = limits::kJsonValues;
};

/// Thrown for malformed or truncated JSON. A missing file or an exceeded limit throws a plain
/// `Error` instead, so that callers can tell the cases apart.
class InvalidJson : public Error {
 public:
  explicit InvalidJson(const std::string& message) : Error(ExitCode::unreadable_input, message) {}
};

/// Parses one UTF-8 JSON value, and rejects duplicate keys. Throws an `Error` (unreadable_input)
/// whose message begins with `where` and names the defect or the exceeded limit. `Json` is
/// `nlohmann::json`, or `nlohmann::ordered_json` to keep the order of keys.
template <typename Json = nlohmann::json>
Json parse_json(std::string_view text, const std::string& where, const JsonLimits& most = {});

/// Reads a file and parses it with `parse_json`.
template <typename Json = nlohmann::json>
Json read_json(const std::filesystem::path& path);

/// Formats a name read from a file for use in a message: quoted, on one line, valid UTF-8, and
/// truncated if it is long.
std::string quoted_name(std::string_view name);

}  // namespace oasis
