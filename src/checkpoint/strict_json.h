#pragma once

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "core/files/json_file.h"
#include "oasis/core/error.h"

/// What the readers of files from outside share.
namespace oasis::checkpoint {

/// The error of a file that cannot be used: "<where>: <reason>", on one line.
template <typename... Args>
Error unreadable(const std::string& where, fmt::format_string<Args...> reason, Args&&... args) {
  return Error(ExitCode::unreadable_input,
               where + ": " + fmt::format(reason, std::forward<Args>(args)...));
}

using oasis::quoted_name;

/// Parses JSON that comes with a model: one object, within the limits for such files. Otherwise
/// `unreadable`, which begins with `where`.
nlohmann::json parse_strict_json(std::string_view text, const std::string& where);

}  // namespace oasis::checkpoint
