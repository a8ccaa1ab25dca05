#pragma once

#include <filesystem>
#include <string>

/// Reads the environment variables and files that configure `huggingface_hub`, by the same rules as
/// that library.
namespace oasis::catalogue {

/// Returns `HF_HOME`, or else `huggingface` in the user's cache folder, or else an empty path.
std::filesystem::path hub_home();

/// Returns `HF_TOKEN`, or else the token that `hf auth login` stored, or else an empty string.
std::string hub_token();

/// Whether `HF_HUB_OFFLINE` forbids requests to the Hub.
bool hub_is_offline();

}  // namespace oasis::catalogue
