#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "core/files/input_identity.h"

namespace oasis::jobs {

/// The version of video processing. Increase it when the same options give different frames, so
/// that jobs begun by earlier versions are not resumed.
inline constexpr const char* kVideoVersion = "1";

/// The version of photo processing, used like `kVideoVersion`.
inline constexpr const char* kPhotoVersion = "1";

/// The version of the rules for reading an input, and its key in `Record::settled`. A job with a
/// lower version continues by today's rules, as far as its parts allow; see `fit_older_parts`.
inline constexpr int kReaderVersion = 6;
inline constexpr const char* kReaderKey = "reader";

/// The keys of the input's path and `file_stamp`.
inline constexpr const char* kInputPath = "input";
inline constexpr const char* kInputStamp = "state of the input";
/// The key of the model's `catalogue::SettingsHash`, in `Record::settled`.
inline constexpr const char* kModelSettings = "model settings";
/// The key of `ModelRecord::program`, in `Record::settled`.
inline constexpr const char* kModelProgram = "model program";
/// The key of `ModelRecord::adapter`, in `Record::settled`.
inline constexpr const char* kModelAdapter = "model adapter";

/// The state of a resumable run: `journal.json` in a folder next to the output, where the writer
/// also keeps its finished parts.
class Journal {
 public:
  using Facts = std::map<std::string, std::string>;

  /// The contents of a journal.
  struct Record {
    Facts work;     ///< Everything that the output depends on. It must match to resume.
    Facts settled;  ///< The first run's automatic choices, which later runs adopt.
  };

  /// Reads the journal in `folder`, and migrates it if an earlier version wrote it. Throws
  /// `oasis::Error` (`failed`) if it cannot be read.
  static Record read(const std::filesystem::path& folder);

  /// Like `read`, but without the migration that adds the entries of later versions.
  static Record read_stored(const std::filesystem::path& folder);

  /// Opens the journal in `folder`. If there is none, empties the folder and starts one with `work`
  /// and `settled` (see `Record`). Throws `oasis::Error`: `usage`, naming the first difference, if
  /// the existing journal does not match `work`; `failed` if it cannot be read or written. An entry
  /// that the journal lacks counts as empty. If the path or stamp differs, `input`'s content
  /// decides.
  Journal(const std::filesystem::path& folder, Facts work, const Facts& settled,
          const InputIdentity& input = {});

  /// Returns the journal folder of an output.
  static std::filesystem::path folder_of(const std::filesystem::path& output);

  /// Whether a folder holds a journal.
  static bool is_in(const std::filesystem::path& folder);

  /// True when an earlier run began this work.
  bool continues() const { return continues_; }
  const std::filesystem::path& folder() const { return folder_; }

  /// Returns the first run's choice for `key`, or an empty string.
  std::string settled(const std::string& key) const;

  /// Removes the folder. Call this when the job is finished or could not start.
  void remove();

 private:
  std::filesystem::path folder_;
  Facts settled_;
  bool continues_;
};

}  // namespace oasis::jobs
