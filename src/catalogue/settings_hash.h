#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// A hash of a model's settings (`model::stated_settings`). It is stored with outputs and resumable
/// jobs, beside the identity of the weights, so that they are not reused after model.yaml has been
/// edited.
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
  /// Releases up to 0.10.0 recorded no hash, so an empty `stored` is accepted. For a user's own
  /// model (neither bundled nor downloaded), this logs one warning per process. The warning ends
  /// with `redo`, which tells the user how to recompute the output.
  bool accepts(const std::string& stored, const std::string& redo) const;

 private:
  std::string text_;
  /// The paths of the models whose settings a user could have edited, for the warning of `accepts`.
  std::vector<std::filesystem::path> paths_;
};

}  // namespace oasis::catalogue
