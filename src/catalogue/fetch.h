#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "catalogue/catalogue.h"
#include "catalogue/download.h"
#include "core/files/file_lock.h"

namespace oasis::catalogue {

/// Where addresses of Hugging Face begin.
inline constexpr const char* hub_address = "https://huggingface.co/";

/// A file of a repository of Hugging Face.
struct HubFile {
  std::string repository;  ///< "Wan-AI/Wan2.1-T2V-1.3B"
  std::string commit;      ///< 40 hex digits: what a branch names changes
  std::string path;        ///< inside the repository
};

/// Reads https://huggingface.co/REPOSITORY/resolve/COMMIT/PATH; nothing for other addresses, those
/// with a branch among them.
std::optional<HubFile> parse_hub_address(const std::string& address);

/// Whether the file at `path` has the published hash. It is read only if it has changed since it
/// was last checked.
bool has_published_hash(const std::filesystem::path& path, const File& file);

/// Warns of each copy of the file in the cache of Hugging Face that is damaged, and so not used.
void warn_of_damaged_copies(const File& file);

/// Returns the shell commands that delete this file from the Hugging Face cache, complete or not,
/// each with its size in bytes. Repositories can share their data, which only `hf` deletes safely.
std::map<std::string, std::int64_t> hub_removal_commands(const File& file);

/// Where a published file lies already, intact: in the cache of Hugging Face's programs or in
/// `downloads_folder()`. Empty if nowhere.
std::filesystem::path find_at_hand(const File& file);

/// Returns how many bytes `fetch` will add to the Hugging Face cache for this file, or 0 if that
/// cache is not on the disk of `folder`.
std::int64_t hub_bytes_to_fetch(const File& file, const std::filesystem::path& folder);

/// Whether symbolic links can be created in this existing folder.
bool has_symbolic_links(const std::filesystem::path& folder);

/// Where the file lies, after it was fetched if it was nowhere: files of Hugging Face by commit
/// into the cache that its own programs share (https://huggingface.co/docs/hub/local-cache);
/// wheels, with pip, and all others into `folder`. Hugging Face is asked at `HF_ENDPOINT` if that
/// is set, and with the token in `HF_TOKEN`. `oasis::Error` in one line that says what to do.
std::filesystem::path fetch(const File& file, const std::filesystem::path& folder,
                            const Patience& patience);

/// A `FileLock` that waits for another process that holds it, and says so with `what`.
class PatientLock {
 public:
  PatientLock(const std::filesystem::path& path, const std::string& what);

  /// Whether another process held it when this one came.
  bool has_waited() const { return has_waited_; }

 private:
  FileLock lock_;
  bool has_waited_ = false;
};

}  // namespace oasis::catalogue
