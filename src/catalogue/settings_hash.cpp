#include "catalogue/settings_hash.h"

#include <algorithm>
#include <mutex>
#include <set>

#include "catalogue/install.h"
#include "core/files/bundled_models.h"
#include "core/files/input_identity.h"
#include "model/stated_settings.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace {

bool is_downloaded_model(const std::filesystem::path& folder) {
  const auto known = Catalogue::load();
  return std::ranges::any_of(known.entries(), [&](const Entry& entry) {
    std::error_code error;
    return !entry.sources.empty() && equivalent(installed(entry), folder, error);
  });
}

}  // namespace

SettingsHash::SettingsHash(const std::vector<model::ModelFolder>& folders) {
  for (const model::ModelFolder& folder : folders) {
    text_ += model::stated_settings(folder);
    if (folder.yaml || folder.checkpoint) paths_.push_back(folder.path);
  }
  text_ = short_hash(text_);
}

bool SettingsHash::accepts(const std::string& stored, const std::string& redo) const {
  if (!stored.empty()) return text_.empty() || stored == text_;
  static std::mutex mutex;
  static std::set<std::filesystem::path> seen;
  const std::lock_guard lock(mutex);
  for (const auto& path : paths_) {
    if (!seen.insert(path).second || is_bundled_model(path) || is_downloaded_model(path)) continue;
    log::warn(
        "the settings of {} could not be checked against the reused work, because an earlier "
        "version did not record them. If you have edited its model.yaml since, {}",
        path.string(), redo);
  }
  return true;
}

}  // namespace oasis::catalogue
