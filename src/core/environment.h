#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// Returns the value of an environment variable, or `absent` if it is unset or empty.
std::string from_environment(const char* name, const std::string& absent = "");

/// Returns `below` in the user's cache folder, which is `XDG_CACHE_HOME` or else `~/.cache`. The
/// path is empty if neither that variable nor `HOME` is set.
std::filesystem::path in_user_cache(const std::string& below);

/// Returns `OASIS_MODELS_DIR`, or else `oasis/models` as by `in_user_cache`.
std::filesystem::path installed_models_folder();

}  // namespace oasis
