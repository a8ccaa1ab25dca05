#include "catalogue/locate_model.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "catalogue/install.h"
#include "catalogue/saved_runs.h"
#include "core/files/home_path.h"
#include "model/family.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "trainable/run_origin.h"
#include "trainable/run_record.h"
#include "trainable/saved_state.h"

namespace oasis::catalogue {

namespace fs = std::filesystem;

namespace {

ModelLocation location_of(const std::optional<model::ModelFolder>& saved) {
  if (!saved) return {};
  return {saved->path, {}, saved->checkpoint ? saved : std::nullopt};
}

ModelLocation location_of(const Entry& entry) {
  if (!entry.upscales) return {{}, entry};
  const fs::path saved = saved_weights(entry);
  ModelLocation location{saved.empty() ? installed(entry) : saved};
  if (is_run_or_checkpoint(saved)) {
    location = location_of(model_of_run(saved));
  } else if (!location.path.empty()) {
    warn_of_outdated_model(location.path);
  }
  location.entry = entry;
  return location;
}

}  // namespace

fs::path saved_weights(const Entry& entry) {
  std::error_code error;
  const bool is_saved =
      fs::is_regular_file(entry.folder, error) || is_run_or_checkpoint(entry.folder);
  return entry.upscales && is_saved ? entry.folder : fs::path();
}

fs::path run_of_name(const std::string& name) {
  fs::path run = run_of(name);
  const bool may_be_entry = !name.empty() && name.find('/') == std::string::npos &&
                            model::family_without_files(name) == nullptr;
  if (!run.empty() || !may_be_entry || model::holds_model(name)) return run;
  const auto known = Catalogue::load();
  const Entry* entry = known.find_loosely(name);
  return entry == nullptr || entry->folder.empty() ? run : run_of(entry->folder);
}

void warn_of_outdated_model(const fs::path& folder) {
  std::error_code error;
  const fs::path typed = (folder.lexically_normal() / "").parent_path();
  const fs::path real = fs::canonical(folder, error);
  // Symlinks can go either way: `folder` may link to a run's model/, or be a run's model/ that
  // links to another disk. Use whichever of the two paths lies in the run's folder.
  const fs::path named = fs::exists(typed.parent_path() / "checkpoints", error) ? typed : real;
  if (named.filename() != "model" || !model::holds_model(folder)) return;
  const fs::path run = run_of(named);
  if (run.empty()) return;
  const std::vector<std::int64_t> steps = train::checkpoint_steps(run / "checkpoints");
  if (steps.empty()) return;
  const std::int64_t step = model::ModelFolder(folder).card.origin.step.value_or(0);
  if (step == 0 || step >= steps.back()) return;
  static std::mutex mutex;
  static std::set<std::pair<fs::path, std::int64_t>> reported;
  const std::lock_guard lock(mutex);
  if (!reported.emplace(real, step).second) return;
  log::warn(
      "{} is from step {}, but its run has since saved checkpoints/{}: to use the latest step, "
      "name the run folder, {}",
      folder.string(), step, train::checkpoint_name(steps.back()), as_typed(run));
}

ModelLocation locate_model(const std::string& name) {
  if (const auto pinned = pinned_model(name)) return location_of(pinned);
  std::error_code error;
  if (model::holds_model(name)) {
    warn_of_outdated_model(name);
    return {name, {}};
  }
  const bool is_file = fs::is_regular_file(name, error);
  if (name.find('/') == std::string::npos) {
    // An exact catalogue name takes precedence over a file or run of that name in the working
    // directory. A match that ignores case and punctuation is tried only if no such path exists.
    const auto known = Catalogue::load();
    const Entry* entry = fs::exists(name, error) ? known.find(name) : known.find_loosely(name);
    if (entry != nullptr) return location_of(*entry);
  }
  return is_file ? ModelLocation{name} : location_of(model_of_run(name));
}

std::string nearest_model(const std::string& name) {
  std::vector<std::string> names = runs_near(name);
  const auto known = Catalogue::load();
  for (const Entry& entry : known.entries()) {
    if (entry.upscales) names.push_back(entry.name);
  }
  const fs::path path(name);
  for (const fs::path& reading :
       {path, "runs" / path, path.filename() == "model" ? path.parent_path() : path.filename()}) {
    if (std::string near = config::nearest_name(reading, names); !near.empty()) return near;
  }
  return "";
}

std::string suggest_models(const std::string& name) {
  if (std::error_code error; exists(fs::path(name) / "pytorch_lora_weights.safetensors", error)) {
    return "; it holds a LoRA: add that to its start model with oasis-convert merge";
  }
  constexpr std::size_t most = 8;
  const std::string near = nearest_model(name);
  std::string text = near.empty() ? "" : fmt::format("; did you mean '{}'?", near);
  std::vector<std::string> runs = runs_near(name);
  if (runs.size() > most) {
    runs.resize(most);
    runs.emplace_back("...");
  }
  if (!runs.empty()) text += fmt::format(" (saved runs: {})", fmt::join(runs, ", "));
  return text;
}

fs::path recommended_model(const fs::path& final_model) {
  const auto run = final_model.parent_path();
  const train::RunRecord record = train::read_run_record(run);
  try {
    if (!record.damage.empty()) throw Error(record.damage);
    if (!record.result) return final_model;
    const train::RunResult& result = *record.result;
    if (result.step != model_at(final_model).card.origin.step) return final_model;
    const model::ModelFolder chosen(run / result.folder);
    if (!chosen.card.trained) return final_model;
    if (chosen.path.filename() != train::kOwnStart || !result.comparison) return chosen.path;
    // The run recommends the model that it started from. The run's own copy of that model has no
    // EMA weights, so return the original if it is unchanged.
    const auto original = locate_model(result.comparison->recommended).path;
    const bool is_unchanged =
        !original.empty() && train::has_identity(model_at(original), train::identity_of(chosen));
    return is_unchanged ? original : chosen.path;
  } catch (const std::exception& error) {
    log::warn("{}: its recommendation is ignored: {}", run.string(), error.what());
    return final_model;
  }
}

}  // namespace oasis::catalogue
