#include "train/run/own_start.h"

#include <fmt/format.h>

#include <fstream>
#include <string>
#include <system_error>
#include <vector>

#include "catalogue/saved_runs.h"
#include "core/files/copy_bytes.h"
#include "core/files/exchange_folders.h"
#include "core/files/file_hash.h"
#include "core/files/home_path.h"
#include "core/files/output_claim.h"
#include "core/files/write_file.h"
#include "model/family.h"
#include "model/model_files.h"
#include "model/stated_settings.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "train/start_model.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

fs::path source_file(const fs::path& output) { return output / kOwnStart / kStartSource; }

std::string source_name(const fs::path& name) {
  return (fs::weakly_canonical(fs::absolute(name)) / "").parent_path();
}

bool is_model(const fs::path& path) {
  return fs::is_regular_file(path) || fs::exists(path / "model.yaml");
}

void link_or_copy(const fs::path& file, const fs::path& folder) {
  const fs::path copy = folder / file.filename();
  std::error_code no_link;  // linking fails across file systems, or for another user's file
  fs::create_hard_link(fs::canonical(file), copy, no_link);
  if (no_link) copy_bytes(file, copy);
}

/// Lists the start model's weight files that the run needs. Training starts from the non-EMA
/// weights. The EMA weights are needed only if the run has to choose the attention pattern of each
/// head for a trained model.
std::vector<std::string> needed_files(const model::ModelFolder& start, const TrainConfig& config) {
  // "dit_lora" is included so that the trained model can record the start model's LoRA as merged.
  std::vector<std::string> names = {"projector",   "dit",     "decoder", "empty_prompt",
                                    "vae_encoder", "network", "adapter", "dit_lora"};
  if (config.head_map == "start" && start.card.trained &&
      !is_named_head_map(
          resolve_head_map(config, model::read_model_description(start), config.output))) {
    names.insert(names.end(), {"projector_ema", "dit_ema", "adapter_ema"});
  }
  for (std::string& name : names) name += ".safetensors";
  std::erase_if(names, [&](const std::string& name) { return !has_file(start, name); });
  return names;
}

/// Copies the start model into `folder`, and returns the path of the copy.
fs::path copy_start(const TrainConfig& config, const fs::path& folder) {
  const bool is_file = fs::is_regular_file(config.start);
  write_file(folder / kStartSource, fmt::format("{}\n{}\n", source_name(stated_start(config)),
                                                is_file ? config.start.filename().string() : ""));
  if (is_file) {
    link_or_copy(config.start, folder);
    return folder / config.start.filename();
  }
  const model::ModelFolder start = catalogue::folder_at(config.start);
  model::check_files(start);
  for (const std::string& name : needed_files(start, config)) {
    const fs::path file =
        start.checkpoint ? start.checkpoint->unchanged_file(name) : verified_file(start, name);
    if (file.empty()) {
      copy_weight_file(start, name, folder);
    } else {
      link_or_copy(file, folder);
    }
  }
  // Write model.yaml instead of hard-linking it, because users edit the original in place.
  if (start.card.network.empty()) {
    model::write_model_description(folder, model::read_model_description(start));
  } else {
    model::write_model_card(folder, start.card);
  }
  return folder;
}

/// Verifies `copy`, the run's copy of its start model. Returns the first file whose hash differs
/// from the one in model.yaml, or an empty path if all match.
fs::path changed_file(const fs::path& copy, const fs::path& output) {
  // Only a model folder has a model.yaml with hashes to verify.
  if (fs::is_regular_file(copy)) return {};
  const HashCache hashes = own_start_hashes(output);
  const bool is_ours = fs::exists(source_file(output));
  const model::ModelFolder folder(copy);
  for (const auto& [name, hash] : folder.card.files) {
    fs::path file = copy / name;
    if (!fs::exists(file)) continue;  // a missing file is reported when it is loaded
    if ((is_ours ? hashes.hash(file) : hashes.peek(file)) != hash) return file;
  }
  return {};
}

/// Whether `copy` holds the run's start model. Compares it with the hashes `saved` in a checkpoint,
/// or with the model at `config.start` if `saved` is empty. The latter comparison ignores the
/// projector if the run refits it in `copy` alone.
bool is_copy_of_start(const fs::path& copy, const TrainConfig& config, const ModelIdentity& saved) {
  if (!saved.empty()) return has_identity(model::model_at(copy), saved);
  ModelIdentity ours = identity_of(model::model_at(copy));
  ModelIdentity original = identity_of(catalogue::model_at(config.start));
  if (fits_projector_only_in_copy(config)) {
    ours.erase("projector.safetensors");
    original.erase("projector.safetensors");
  }
  return ours == original;
}

}  // namespace

fs::path stated_start(const TrainConfig& config) {
  return config.stated_start.empty() ? config.start : config.stated_start;
}

fs::path find_own_start(const fs::path& name, const fs::path& output) {
  fs::path copy = own_start_path(output);
  if (!is_model(copy)) return {};
  std::string source;
  std::ifstream file(source_file(output));
  if (std::getline(file, source) && source == source_name(name)) return copy;
  // The copy was not made from the path `name`, but the run may have been moved or begun by an
  // earlier release. Accept the copy if the newest checkpoint's `start` setting equals `name`.
  const std::optional<TrainingState> saved = StoredRun(output).state;
  if (!saved) return {};
  const bool has_copy = !source.empty() || saved->origin.start_from_run == kOwnStart;
  return has_copy && read_saved_recipe(*saved).start / "" == name / "" ? copy : fs::path();
}

std::optional<bool> has_start_changed(const TrainConfig& config, ModelIdentity saved) {
  std::optional<bool> changed;
  if (config.start.empty()) return changed;
  failure_of([&] {
    const fs::path copy = own_start_path(config.output);
    if (saved.empty()) saved = identity_of(model::model_at(copy));
    // Find the original start model. Skip `original_start` for a run or checkpoint, because it
    // would log that these weights are being used, while they are only compared.
    fs::path path = stated_start(config);
    if (!catalogue::is_run_or_checkpoint(path)) path = original_start(config);
    const auto steps = catalogue::saved_steps(path, /*with_best=*/false);
    const auto original =
        catalogue::model_at(is_model(path) || steps.empty() ? path : steps.front().path);
    ModelIdentity now = identity_of(original);
    // Hash the files again, since a file may have been replaced without updating model.yaml.
    for (auto& [name, hash] : now) {
      std::error_code absent;
      const fs::path file = original.path / name;
      if (fs::exists(file, absent) && !fs::equivalent(file, copy / name, absent))
        hash = file_hash(file);
    }
    constexpr const char* projector = "projector.safetensors";
    if (now.contains(projector) && (config.replaces_encoder || !model::projector_is_fit(original) ||
                                    read_metadata(original, projector)["origin"] == "ridge")) {
      now[projector] = saved[projector];
    }
    // If the run's copy has a model.yaml, compare all settings with that file, and ignore the
    // "architecture" entry of `now`, which covers only some of them.
    const bool has_settings = original.card.family == "oasis" && fs::exists(copy / "model.yaml");
    if (has_settings) now["architecture"] = saved["architecture"];
    const auto settings = [](const model::ModelFolder& folder) {
      return model::settings_text(model::read_model_description(folder));
    };
    changed = now != saved || (has_settings && settings(original) != settings(copy));
  });
  return changed;
}

void keep_start(const TrainConfig& config, const StoredRun& run) {
  const fs::path folder = config.output / kOwnStart;
  const fs::path copy = own_start_path(config.output, config.start);
  const bool resumes = !CheckpointFolder(config.output).steps().empty();
  if (source_name(config.start) == source_name(copy)) {
    const fs::path changed = changed_file(copy, config.output);
    if (changed.empty()) return;
    throw Error(ExitCode::usage,
                fmt::format("{} has changed since the run began; another program may have "
                            "rewritten the file that it is a hard link to: restore it, or delete "
                            "{} and set start to an intact copy of that model",
                            changed.string(), folder.string()));
  }
  const ModelIdentity saved = run.state ? run.state->origin.identity : ModelIdentity();
  const bool is_ours = fs::exists(source_file(config.output));
  if (is_model(copy) && (resumes || !is_ours) && is_copy_of_start(copy, config, saved) &&
      changed_file(copy, config.output).empty()) {
    return;
  }
  if (!is_ours && fs::exists(folder) && !fs::is_empty(folder)) {
    throw Error(ExitCode::usage,
                fmt::format("{} is not an intact copy of {}, and the run keeps its start model "
                            "there: move it, or choose another output",
                            folder.string(), config.start.string()));
  }
  OutputClaim claim(folder);
  fs::create_directory(claim.part());
  const fs::path made = copy_start(config, claim.part());
  // Check that the new copy has the weights that the checkpoint recorded. Earlier checks relied on
  // the hashes listed in model.yaml, without reading the files.
  if (!saved.empty() && !fits_projector_only_in_copy(config) &&
      !has_identity(model::model_at(made), saved)) {
    throw Error(
        ExitCode::usage,
        fmt::format("start: the weights in {} have changed since the run began: restore "
                    "them{}",
                    config.start.string(), catalogue::advice_on_lost_start(run.checkpoint)));
  }
  replace_folder(claim, folder);
  // This call caches the files' hashes, so that loading a checkpoint need not compute them.
  changed_file(copy, config.output);
}

}  // namespace oasis::train
