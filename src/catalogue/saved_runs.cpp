#include "catalogue/saved_runs.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <set>

#include "catalogue/checkpoint_model.h"
#include "catalogue/places.h"
#include "core/files/file_hash.h"
#include "model/model_folder.h"
#include "oasis/core/log.h"
#include "trainable/saved_state.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

bool holds(const fs::path& folder, const char* file) {
  std::error_code error;
  return fs::exists(folder / file, error);
}

/// The run's `model/`, or its newest checkpoint if that is later.
fs::path latest_state(const fs::path& run) {
  const auto steps = train::checkpoint_steps(run / "checkpoints");
  if (steps.empty() || (holds(run, "model/model.yaml") &&
                        train::step_in_provenance(
                            model::ModelFolder(run / "model").card.provenance) >= steps.back())) {
    return run / "model";
  }
  return run / "checkpoints" / train::checkpoint_name(steps.back());
}

/// The models that this process has rebuilt from checkpoints.
class TemporaryModels {
 public:
  TemporaryModels() = default;
  TemporaryModels(const TemporaryModels&) = delete;
  TemporaryModels& operator=(const TemporaryModels&) = delete;
  ~TemporaryModels() {
    std::error_code ignored;
    for (const auto& [folder, owner] : owners_) {
      if (owner == ::getpid()) fs::remove_all(folder, ignored);  // not those of a fork's parent
    }
  }

  fs::path of(const fs::path& checkpoint) {
    fs::path& model = models_[file_key(fs::absolute(checkpoint) / "state.json")];
    if (!model.empty()) return model;
    const fs::path parent = fs::absolute(from_environment("TMPDIR", "/tmp"));
    std::string folder = parent / "oasis-checkpoint-XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr) {
      throw Error(fmt::format("{}: its model cannot be written to {}: set TMPDIR to another folder",
                              checkpoint.string(), parent.string()));
    }
    owners_[folder] = ::getpid();
    write_checkpoint_model(checkpoint, folder);
    return model = folder;
  }

  bool contains(const fs::path& folder) const { return owners_.contains(folder); }

 private:
  std::map<std::string, fs::path> models_;  ///< by the key of the checkpoint's state.json
  std::map<fs::path, pid_t> owners_;
};

struct RunModels {
  std::mutex mutex;
  TemporaryModels temporary;
  bool pinning = false;
  std::map<fs::path, fs::path> pinned;
};

RunModels& run_models() {
  static RunModels models;
  return models;
}

fs::path resolve_run(const fs::path& path, TemporaryModels& temporary) {
  const bool is_run = !holds(path, "state.json");
  for (;;) {
    const fs::path state = is_run ? latest_state(path) : path;
    try {
      fs::path folder = is_run && state.filename() == "model" ? state : temporary.of(state);
      log::info("using the weights of {} ({})", state.string(),
                model::ModelFolder(folder).card.provenance);
      return folder;
    } catch (const Error&) {
      // A live run may have just replaced this checkpoint with a later one.
      if (!is_run || fs::exists(state) || latest_state(path) == state) throw;
    }
  }
}

}  // namespace

bool is_run_or_checkpoint(const fs::path& path) {
  return !path.empty() && !holds(path, "model.yaml") &&
         (holds(path, "state.json") || holds(path, "model/model.yaml") ||
          !train::checkpoint_steps(path / "checkpoints").empty());
}

fs::path model_of_run(const fs::path& path) {
  RunModels& models = run_models();
  const std::lock_guard lock(models.mutex);
  if (const auto known = models.pinned.find(path); known != models.pinned.end())
    return known->second;
  if (!is_run_or_checkpoint(path)) return {};
  fs::path folder = resolve_run(path, models.temporary);
  if (models.pinning) models.pinned[path] = folder;
  return folder;
}

bool is_temporary_model(const fs::path& folder) {
  const std::lock_guard lock(run_models().mutex);
  return run_models().temporary.contains(folder);
}

void pin_run_models() {
  const std::lock_guard lock(run_models().mutex);
  run_models().pinning = true;
  run_models().pinned.clear();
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
