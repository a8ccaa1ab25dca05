#pragma once

#include <filesystem>

namespace oasis::catalogue {

/// Where installed entries lie, one folder each: `OASIS_MODELS_DIR`, or else `oasis/models` in
/// `XDG_CACHE_HOME` (~/.cache).
std::filesystem::path models_folder();

/// Files that somebody has fetched already: `OASIS_DOWNLOADS_DIR`, or else `oasis/downloads` in
/// `XDG_CACHE_HOME`. Any file here that has the size and the hash of a catalogue's file is taken
/// instead of a download.
std::filesystem::path downloads_folder();

/// The user's own catalogue and choices: `oasis` in `XDG_CONFIG_HOME` (~/.config).
std::filesystem::path settings_folder();

/// Returns `folder`. Throws `oasis::Error` if it is empty, as it is when HOME is not set.
std::filesystem::path require_home(std::filesystem::path folder);

}  // namespace oasis::catalogue
