#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "core/files/file_hash.h"

namespace oasis::jobs {

/// Goes up when the same options give other images: what was begun before is then not gone on
/// with.
inline constexpr const char* kPictures = "1";

/// The same for photos.
inline constexpr const char* kPhotoVersion = "1";

/// What a run that can be gone on from writes down: `journal.json` in a folder beside the output,
/// where the writer keeps its finished parts too.
class Journal {
 public:
  using Facts = std::map<std::string, std::string>;

  /// What a journal says.
  struct Record {
    Facts work;     ///< all that the result depends on
    Facts settled;  ///< what the first run decided and later ones take over
  };

  /// The journal in `folder`, also of an earlier version. Throws `oasis::Error` (`failed`) if it
  /// cannot be read.
  static Record read(const std::filesystem::path& folder);

  /// The same as it is stored, without the facts that later versions added.
  static Record read_stored(const std::filesystem::path& folder);

  /// Takes up the journal in `folder`, or starts a new one: then the folder is emptied, and the
  /// journal gets `work` and `settled`, as in `Record`. Throws `oasis::Error`: `usage`, naming the
  /// first difference, if the journal there is of other work; `failed` if it cannot be read or
  /// written. A fact that the journal lacks counts as empty.
  Journal(const std::filesystem::path& folder, const Facts& work, const Facts& settled);

  /// The folder that belongs to an output.
  static std::filesystem::path folder_of(const std::filesystem::path& output);

  /// Whether a folder holds a journal.
  static bool is_in(const std::filesystem::path& folder);

  /// True when an earlier run began this work.
  bool continues() const { return continues_; }
  const std::filesystem::path& folder() const { return folder_; }

  /// What the first run settled under `key`; empty if nothing.
  std::string settled(const std::string& key) const;

  /// The work is done, or never began: removes the folder.
  void remove();

 private:
  std::filesystem::path folder_;
  Facts settled_;
  bool continues_;
};

/// What tells of an input, among the facts, that nobody has written to it.
using oasis::file_state;

}  // namespace oasis::jobs
