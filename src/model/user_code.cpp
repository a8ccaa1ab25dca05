#include "model/user_code.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "core/files/program_hash.h"
#include "model/custom/custom_folder.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "model/oasis/network.h"
#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/expression_pattern.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::model {
namespace {

/// Returns the copy of the script that trained `model`, if it lies in a run that has one. A script
/// that was replaced after step N is kept as script-before-N.py.
std::filesystem::path script_of_run(const ModelFolder& model) {
  const std::filesystem::path folder = absolute(model.path / "").lexically_normal().parent_path();
  if (folder.filename() == "start") return {};  // Another run has trained that model.
  std::filesystem::path run = folder.parent_path();
  if (run.filename() == "checkpoints") run = run.parent_path();
  if (!exists(run / "run.json") || !exists(run / "script.py")) return {};
  std::map<std::int64_t, std::filesystem::path> by_last_step = {{INT64_MAX, run / "script.py"}};
  for (const std::filesystem::path& file : std::filesystem::directory_iterator(run)) {
    const std::string name = file.filename(), prefix = "script-before-";
    if (!name.starts_with(prefix)) continue;
    const std::int64_t step = std::strtoll(&name[prefix.size()], nullptr, 10);
    by_last_step[step] = run / fmt::format("{}{}.py", prefix, step);
  }
  return proximate(by_last_step.lower_bound(model.card.origin.step.value_or(INT64_MAX))->second);
}

/// Says how the adapter of `model` was edited, and where its earlier code is, or returns "".
std::string describe_edit(const ModelFolder& model, c10::Device device, WeightsChoice choice) {
  if (device.is_meta() || !runs_own_adapter(model)) return {};
  const std::string file = weights_name(model, "adapter", choice == WeightsChoice::raw);
  const std::optional<AdapterSummary> stored = stored_summary(model, file);
  const ModelDescription about = read_model_description(model);
  const std::filesystem::path script = script_of_run(model);
  const std::string kept =
      script.empty()
          ? ""
          : fmt::format(" The run kept its script, but not its imports, as {}.", script.string());
  if (!stored) {
    log::info("edits of the adapter '{}' go unnoticed, since {} has no summary of it.{}",
              adapter_name(about), model.path.string(), kept);
    return {};
  }
  const std::string edit =
      AdapterProbe(about, device).find_edit(read_weights(model, file), *stored);
  if (edit.empty()) return {};
  return fmt::format("the code of the adapter '{}' has changed since {} was saved ({}).{}",
                     adapter_name(about), model.path.string(), edit, kept);
}

}  // namespace

std::string user_code_hash(const std::vector<std::string>& patterns) {
  const auto is_registered = [](const std::string& entry) {
    return !nn::is_builtin_pattern(entry) && !nn::is_definition(entry);
  };
  return std::ranges::any_of(patterns, is_registered) ? program_hash() : "";
}

std::string user_code_hash(const std::vector<ModelFolder>& folders) {
  for (const ModelFolder& folder : folders) {
    if (folder.card.family == kCustomFamily) return program_hash();
    if (folder.card.family != "oasis") continue;
    const ModelDescription about = read_model_description(folder);
    std::vector<std::string> patterns;
    if (about.head_map) {
      for (const auto& layer : about.head_map->layers) {
        patterns.insert(patterns.end(), layer.begin(), layer.end());
      }
    }
    if (!user_code_hash(patterns).empty()) return program_hash();
  }
  return {};
}

bool runs_own_adapter(const ModelFolder& model) {
  if (model.card.family != "oasis" || !has_file(model, "adapter.safetensors")) return false;
  const ModelDescription about = read_model_description(model);
  return !about.adapter.empty() && is_registered_adapter(adapter_name(about));
}

void refuse_edited_adapter(const ModelFolder& model, c10::Device device) {
  const std::string edit = describe_edit(model, device, WeightsChoice::averaged);
  if (edit.empty()) return;
  throw Error(ExitCode::usage, edit +
                                   " Restore the code that trained the model, or pass "
                                   "--allow-edited-adapter to run it with the edited code");
}

void warn_of_edited_adapter(const ModelFolder& model, c10::Device device, WeightsChoice choice) {
  const std::string edit = describe_edit(model, device, choice);
  if (!edit.empty()) log::warn("{} Continuing with the edited code", edit);
}

std::string summarise_adapter(const ModelFolder& model, c10::Device device, WeightsChoice choice) {
  if (!runs_own_adapter(model)) return {};
  const std::string file = weights_name(model, "adapter", choice == WeightsChoice::raw);
  const LqSize size = stored_summary(model, file).value_or(AdapterSummary()).size;
  AdapterSummariser summariser(read_model_description(model), device);
  const std::string summary = summariser.summarise(read_weights(model, file), size);
  return summary.empty() ? kUnknownAdapter : summary;
}

std::string summarise_adapter(const std::vector<ModelFolder>& folders, c10::Device device) {
  const auto found = std::ranges::find_if(folders, runs_own_adapter);  // A chain has at most one.
  return found == folders.end() ? "" : summarise_adapter(*found, device, WeightsChoice::averaged);
}

AdapterMatch match_adapter(const std::string& stored, const std::string& now) {
  if (now.empty()) return AdapterMatch::same;
  const auto before = AdapterSummary::parse(stored), present = AdapterSummary::parse(now);
  if (!before || !present || before->size != present->size) return AdapterMatch::unknown;
  return present->difference_from(*before).empty() ? AdapterMatch::same : AdapterMatch::edited;
}

std::string advice_on_hooks() {
  const std::set<std::string> names = adapters_in_use();
  if (names.empty()) return {};
  return fmt::format("first check the hooks of the adapter '{}'; otherwise ",
                     fmt::join(names, "' or '"));
}

}  // namespace oasis::model
