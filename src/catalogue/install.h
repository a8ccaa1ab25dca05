#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "catalogue/catalogue.h"
#include "catalogue/download.h"
#include "model/model_folder.h"

namespace oasis::catalogue {

/// Makes what programs read of an entry's file: a folder that is not there yet.
using Converter = std::function<void(const std::filesystem::path& source,
                                     const std::filesystem::path& folder, const Entry& entry)>;

/// By the names in the catalogue's `convert`.
using Converters = std::map<std::string, Converter>;

/// Those of the families of models.
Converters model_converters();

struct FetchOptions {
  Converters converters = model_converters();
  Patience patience;
  bool download = true;  ///< false: takes only what is at hand
};

/// A file would have to be downloaded, and that is not allowed.
struct DownloadForbidden : Error {
  using Error::Error;
};

/// `--offline`, for the whole process: what is not here is an error from now on.
void allow_downloads(bool allowed);

/// The folder of an installed entry; empty if it is not here or not whole.
std::filesystem::path installed(const Entry& entry);

/// The folder of an entry, which is fetched, checked and converted if it is not here or damaged.
/// Processes that want the same entry wait for one another. An interruption or a failure leaves
/// nothing under the entry's name, and what has arrived is used the next time. `oasis::Error` in
/// one line that says what to do; where no server helps, which files to put where.
std::filesystem::path ensure(const Entry& entry, const FetchOptions& options = {});

/// The path that `locate_model` finds, for `folder_at`, after a download if need be. `oasis::Error`
/// (usage) for a name that matches nothing.
std::filesystem::path model_folder(const std::string& name, const FetchOptions& options = {});

/// The same, or the name of a family that needs no files, "bicubic".
model::ModelFolder find_model(const std::string& name, const FetchOptions& options = {});

/// Whether `name` is a model of the catalogue with an adjustable strength of denoising.
bool has_denoise(const std::string& name);

/// `--denoise`: such a model at `strength` 1, its twin that keeps noise at 0, a blend of their
/// weights in between. `oasis::Error` (usage) for another model or strength.
model::ModelFolder find_denoising_model(const std::string& name, double strength,
                                        const FetchOptions& options = {});

/// Reads all files of an installed entry; returns the names of those that are missing or changed.
std::vector<std::string> changed_files(const Entry& entry);

/// Files in the cache of Hugging Face stay there, for other programs. `oasis::Error` (usage) if the
/// entry was not fetched but ships with the program.
void remove(const Entry& entry);

/// What fetching these entries would download: "18.1 GB", or "at least 2 MB".
std::string describe_download(const std::set<std::string>& names);

/// Bytes that an installed entry takes.
std::int64_t installed_size(const Entry& entry);

/// Returns what is wrong with an installed file and how to replace it, or an empty string if it has
/// the hash that it was installed with. The file is read only if it has changed since it was last
/// checked.
std::string describe_damage(const Entry& entry, const std::filesystem::path& file);

/// The installed file of that name, whichever entry it belongs to, or else its weights as
/// .safetensors or .pth; empty if there is none. Throws `oasis::Error` (unreadable_input) if it
/// is damaged.
std::filesystem::path installed_file(const std::string& name);

}  // namespace oasis::catalogue
