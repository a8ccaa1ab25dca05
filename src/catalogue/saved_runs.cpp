#include "catalogue/saved_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "catalogue/checkpoint_model.h"
#include "catalogue/checkpoint_recipe.h"
#include "core/files/home_path.h"
#include "model/family.h"
#include "model/model_folder.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

bool holds(const fs::path& folder, const char* file) {
  std::error_code error;
  return fs::exists(folder / file, error);
}

bool is_checkpoint(const fs::path& path) {
  return holds(path, "state.json") && !holds(path, "model.yaml");
}

struct RunModels {
  std::mutex mutex;
  bool pinning = false;
  std::map<fs::path, model::ModelFolder> pinned;
};

RunModels& run_models() {
  static RunModels models;
  return models;
}

void log_weights(const model::ModelFolder& model) {
  log::info("using the weights of {} ({})", model.path.string(), model.card.provenance);
}

model::ModelFolder open_verified(const fs::path& checkpoint) {
  try {
    return open_checkpoint(checkpoint, {.verify = true});
  } catch (const LostStart& error) {
    throw LostStart(error.what() + advice_on_lost_start(checkpoint));
  }
}

/// Opens the first undamaged checkpoint or model in `steps`. Returns nothing if the run has
/// meanwhile deleted one, so that the caller lists them again.
std::optional<model::ModelFolder> first_undamaged(const std::vector<SavedStep>& steps) {
  std::exception_ptr first_damage;
  for (const auto& [step, path] : steps) {
    if (path.filename() == "model") return model::ModelFolder(path);
    try {
      return open_verified(path);
    } catch (const Error& error) {
      if (!fs::exists(fs::symlink_status(path))) return std::nullopt;
      if (dynamic_cast<const train::Damaged*>(&error) == nullptr) throw;
      if (!first_damage) first_damage = std::current_exception();
      if (path == steps.back().path) std::rethrow_exception(first_damage);
      log::warn("the checkpoint of step {} is damaged and is skipped: {}", step, error.what());
    }
  }
  return std::nullopt;
}

model::ModelFolder latest_model(const fs::path& run) {
  for (std::vector<SavedStep> steps; !(steps = saved_steps(run, /*with_best=*/false)).empty();) {
    if (auto model = first_undamaged(steps)) return *model;
  }
  throw Error(ExitCode::usage,
              fmt::format("{}: its checkpoints were deleted while they were being read: try again",
                          run.string()));
}

bool is_model_with(const fs::path& path, const train::ModelIdentity& identity) {
  try {
    return train::has_identity(
        is_checkpoint(path) ? open_checkpoint(path) : model::ModelFolder(path), identity);
  } catch (const Error&) {
    return false;
  }
}

}  // namespace

bool is_run_or_checkpoint(const fs::path& path) {
  return !path.empty() && !holds(path, "model.yaml") &&
         (holds(path, "state.json") || model::holds_model(path / "model") ||
          !train::checkpoint_steps(path / "checkpoints").empty());
}

fs::path run_of(const fs::path& path) {
  if (is_run_or_checkpoint(path) && !is_checkpoint(path)) return path;
  fs::path run = (path.lexically_normal() / "").parent_path();
  if (run.parent_path().filename() == "checkpoints") {
    run = run.parent_path();
  } else if (run.filename() != "model" && run.filename() != "best") {
    return {};
  }
  run = run.has_parent_path() ? run.parent_path() : ".";
  return is_run_or_checkpoint(run) ? run : fs::path();
}

std::vector<SavedStep> saved_steps(const fs::path& run, bool with_best) {
  std::vector<SavedStep> steps;
  const auto add_folder = [&](const fs::path& folder) {
    if (!model::holds_model(folder)) return;
    steps.push_back({model::ModelFolder(folder).card.origin.step.value_or(0), folder});
  };
  add_folder(run / "model");
  for (const std::int64_t step : train::checkpoint_steps(run / "checkpoints")) {
    steps.push_back({step, run / "checkpoints" / train::checkpoint_name(step)});
  }
  if (with_best) add_folder(run / "best");
  std::ranges::stable_sort(steps, std::greater(), &SavedStep::step);
  return steps;
}

std::optional<model::ModelFolder> model_of_run(const fs::path& path) {
  if (auto pinned = pinned_model(path)) return pinned;
  if (!is_run_or_checkpoint(path)) return std::nullopt;
  model::ModelFolder model = is_checkpoint(path) ? open_verified(path) : latest_model(path);
  log_weights(model);
  RunModels& models = run_models();
  const std::lock_guard lock(models.mutex);
  if (!models.pinning) return model;
  if (model.checkpoint) models.pinned.emplace(model.path, model);
  return models.pinned.emplace(path, model).first->second;
}

model::ModelFolder folder_at(const fs::path& path) {
  if (auto pinned = pinned_model(path); pinned && pinned->checkpoint) return *pinned;
  return is_checkpoint(path) ? open_checkpoint(path) : model::ModelFolder(path);
}

model::ModelFolder model_at(const fs::path& path) {
  std::error_code error;
  return fs::is_regular_file(path, error) ? model::model_at(path) : folder_at(path);
}

void pin_run_models() {
  const std::lock_guard lock(run_models().mutex);
  run_models().pinning = true;
  run_models().pinned.clear();
}

PinnedModel::PinnedModel(fs::path name, const model::ModelFolder& model) : name_(std::move(name)) {
  log_weights(model);
  const std::lock_guard lock(run_models().mutex);
  run_models().pinned.insert_or_assign(name_, model);
}

PinnedModel::~PinnedModel() {
  const std::lock_guard lock(run_models().mutex);
  run_models().pinned.erase(name_);
}

std::optional<model::ModelFolder> pinned_model(const fs::path& name) {
  const std::lock_guard lock(run_models().mutex);
  const auto found = run_models().pinned.find(name);
  if (found == run_models().pinned.end()) return std::nullopt;
  return found->second;
}

std::string reported_name(const model::ModelFolder& model) {
  return model.card.origin.inherits_name ? model.path.string() : model.card.name;
}

std::string advice_on_lost_start(const fs::path& checkpoint) {
  const train::RunOrigin origin = train::read_state(checkpoint).origin;
  if (origin.identity.empty()) return "";
  const std::set<fs::path> others = {run_of(run_of_checkpoint(checkpoint) / origin.start_from_run),
                                     run_of(origin.start)};
  for (const fs::path& other : others) {
    if (other.empty()) continue;
    for (const SavedStep& saved : saved_steps(other, /*with_best=*/true)) {
      if (!is_model_with(saved.path, origin.identity)) continue;
      return fmt::format(
          "; {0} still matches the run's start model: resume the run with --set start={0}, and it "
          "keeps a copy",
          as_typed(fs::proximate(saved.path)));
    }
  }
  return "";
}

std::vector<std::string> runs_near(const fs::path& name) {
  std::set<std::string> runs;
  std::error_code error;
  for (const fs::path& folder : {fs::path("runs"), fs::path("."), name.parent_path(), name}) {
    for (const auto& entry : fs::directory_iterator(folder, error)) {
      if (entry.is_directory(error) && is_run_or_checkpoint(entry))
        runs.insert(entry.path().lexically_normal());
    }
  }
  return {runs.begin(), runs.end()};
}

}  // namespace oasis::catalogue
