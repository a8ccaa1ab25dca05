#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "eval/metric_types.h"

namespace oasis::eval {

/// Begins the problem of a file that is not installed.
inline constexpr const char* kRunOasisModels = "run oasis-models get ";

/// What `--weights-help` prints: metric, files, where they come from.
std::string weights_help();

/// A folder of weight files, or what oasis-models has fetched.
class WeightFolder {
 public:
  /// A file that was looked for.
  struct Found {
    std::filesystem::path path;  ///< empty: it is not there, and `problem` says so
    std::string problem;  ///< "needs oasis-models get dover" or "... is not the official file"
    bool wrong = false;   ///< it is there, but it is another file
  };

  /// An empty `folder` stands for the installed entries of the catalogue. `checked`: known hashes
  /// must fit.
  WeightFolder(std::filesystem::path folder, bool checked)
      : folder_(std::move(folder)), checked_(checked) {}

  Found find(const WeightFile& file);

  /// The catalogue's entries that were looked for and are not installed.
  const std::set<std::string>& absent() const { return absent_; }

  /// The names of accepted files whose hashes are not published ones.
  const std::set<std::string>& unverified() const { return unverified_; }

  /// Hashes of the files found so far, "sha256:..." by name.
  const std::map<std::string, std::string>& hashes() const { return hashes_; }

 private:
  std::filesystem::path folder_;
  bool checked_;
  std::map<std::string, std::string> hashes_;
  std::set<std::string> absent_, unverified_;
};

}  // namespace oasis::eval
