#include "jobs/batch/known_settings.h"

#include <algorithm>

#include "catalogue/install.h"
#include "infer/run/models.h"
#include "jobs/plan/job_plan.h"
#include "model/user_code.h"
#include "oasis/core/log.h"

namespace oasis::jobs {

std::map<std::string, infer::ModelRecord> known_settings(const FileOptions& options) {
  std::map<std::string, infer::ModelRecord> known;
  const auto add = [&](const std::vector<model::ModelFolder>& folders) {
    infer::ModelRecord record{infer::model_identity(folders), catalogue::SettingsHash(folders)};
    // Choosing a device takes time, and only an adapter needs one.
    if (std::ranges::any_of(folders, model::runs_own_adapter)) {
      record.adapter = model::summarise_adapter(folders, loading_of(options).device);
      record.program = model::user_code_hash(folders);
    }
    return known.try_emplace(short_hash(record.text), record).first->second;
  };
  const std::string name = name_or(options.model, catalogue::default_model());
  const bool named = std::holds_alternative<NamedModel>(options.model);
  if (named || (std::holds_alternative<DefaultModel>(options.model) && infer::is_installed(name))) {
    known[""] =
        add(infer::find_models(name, infer::takes_denoise(name) ? options.denoise : std::nullopt));
  }
  if (named) return known;
  const auto all = catalogue::Catalogue::load();
  for (const catalogue::Entry& entry : all.entries()) {
    try {
      const std::filesystem::path folder = catalogue::installed(entry);
      if (entry.upscales && !folder.empty()) add({folder});
    } catch (const Error& error) {
      log::debug("{}", error.what());  // A damaged model is reported when it is needed.
    }
  }
  return known;
}

}  // namespace oasis::jobs
