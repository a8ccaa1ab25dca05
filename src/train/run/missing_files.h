#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace oasis::train {

struct Supplied;
struct TrainConfig;

/// The entries of the catalogue that `oasis-convert wan` reads.
constexpr const char* kWanEntries = "wan2.1-t2v-1.3b wan2.1-umt5";

/// What a configuration names and is not there.
struct MissingFile {
  std::filesystem::path path;
  std::string use;           ///< what it is for
  std::string command = "";  ///< what makes it; empty: the catalogue knows, or the user does
  std::string entry = "";    ///< of the catalogue, that `command` needs
};

/// All of them at a glance: use, size and origin of each, then the commands that get them. `where`
/// is the configuration.
std::string describe_missing(const std::string& where, const std::vector<MissingFile>& missing);

/// The entries of the catalogue that hold these files, or what their commands need, and are not
/// installed.
std::set<std::string> entries_for(const std::vector<MissingFile>& missing);

/// Checks the keys like `load_train_config`, but accepts missing files and downloads nothing.
TrainConfig read_train_keys(const std::filesystem::path& name,
                            const std::vector<std::string>& overrides, const Supplied& supplied);

/// The entries of the catalogue that training with a configuration would lack. The arguments are
/// those of `load_train_config`.
std::vector<std::string> weights_to_download(const std::filesystem::path& name,
                                             const std::vector<std::string>& overrides,
                                             const Supplied& supplied);

/// The start folder of the paper's recipe, if it is all that a configuration lacks and the
/// published files for it are installed; otherwise empty.
std::filesystem::path wan_start_to_convert(const std::filesystem::path& name,
                                           const std::vector<std::string>& overrides,
                                           const Supplied& supplied);

}  // namespace oasis::train
