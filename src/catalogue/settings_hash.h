#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// A hash of the settings in a model's model.yaml. Outputs and resumable jobs store it, so that
/// they are not reused after those settings change.
class SettingsHash {
 public:
  /// Creates an empty hash for when the model is unknown. `accepts` then always returns true.
  SettingsHash() = default;
  /// Hashes the settings of one model, or of several models that are applied in sequence.
  explicit SettingsHash(const std::vector<model::ModelFolder>& folders);

  const std::string& text() const { return text_; }

  /// Returns whether an earlier output, which recorded the settings hash `stored`, was made with
  /// the current settings and so may be reused.
  ///
  /// An empty `stored` (releases up to 0.10.0) is accepted, with one warning if the model is the
  /// user's own. `redo` ends that warning, and says how to recompute the output.
  bool accepts(const std::string& stored, const std::string& redo) const;

 private:
  std::string text_;
  /// The paths of the models whose settings a user could have edited, for the warning of `accepts`.
  std::vector<std::filesystem::path> paths_;
};

}  // namespace oasis::catalogue
