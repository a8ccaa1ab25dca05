#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// The hash of `model::stated_settings`, which stored work records beside the model's identity.
class SettingsHash {
 public:
  /// Stands for an unknown model, and accepts all work.
  SettingsHash() = default;
  /// `folders` holds one model or a chain.
  explicit SettingsHash(const std::vector<model::ModelFolder>& folders);

  const std::string& text() const { return text_; }

  /// Whether otherwise reusable work that recorded `stored` has these settings. Releases up to
  /// 0.10.0 recorded nothing, and their work is accepted. For a model that is neither bundled nor
  /// downloaded, that gives one warning per process, which ends with the advice `redo`.
  bool accepts(const std::string& stored, const std::string& redo) const;

 private:
  std::string text_;
  std::vector<std::filesystem::path> paths_;  ///< of the models that have settings to edit
};

}  // namespace oasis::catalogue
