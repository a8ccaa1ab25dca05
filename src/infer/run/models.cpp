#include "infer/run/models.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "model/custom/custom_folder.h"
#include "model/family.h"
#include "model/model_files.h"
#include "model/model_folder.h"
#include "model/user_code.h"
#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

std::string steps_of_runs(const std::string& name, const std::vector<model::ModelFolder>& folders) {
  std::string steps;
  for (auto folder = folders.begin(); const std::string& part : names_in(name)) {
    const bool of_run = folder->checkpoint || !catalogue::run_of_name(part).empty();
    steps += fmt::format("{} ", of_run ? folder->card.origin.step.value_or(0) : 0);
    ++folder;
  }
  steps.pop_back();
  return steps;
}

}  // namespace

std::vector<std::string> names_in(const std::string& name) {
  const auto plus = name.find('+');
  if (plus == std::string::npos || std::filesystem::exists(name)) return {name};
  return {name.substr(0, plus), name.substr(plus + 1)};
}

bool is_installed(const std::string& name) {
  const auto is_absent = [](const auto& part) {
    return catalogue::locate_model(part).path.empty();
  };
  return !name.empty() && std::ranges::none_of(names_in(name), is_absent);
}

bool takes_denoise(const std::string& name) {
  return std::ranges::any_of(names_in(name), catalogue::has_denoise);
}

std::vector<model::ModelFolder> find_models(const std::string& name,
                                            std::optional<double> denoise) {
  std::vector<model::ModelFolder> folders;
  for (const std::string& part : names_in(name)) {
    // If no model has a denoising strength, the catalogue throws an error listing those that do.
    if (denoise && (catalogue::has_denoise(part) || !takes_denoise(name))) {
      folders.push_back(catalogue::find_denoising_model(part, *denoise));
    } else {
      folders.push_back(catalogue::find_model(part));
    }
  }
  return folders;
}

std::string model_identity(const std::vector<model::ModelFolder>& folders) {
  std::string text;
  for (const model::ModelFolder& folder : folders) {
    text += (text.empty() ? "" : " + ") + folder.card.name;
    const auto files = folder.checkpoint ? folder.checkpoint->identity() : folder.card.files;
    for (const auto& [file, hash] : files) text += fmt::format(" {}={}", file, hash);
    if (files.empty() && folder.card.family == model::kCustomFamily) {  // from 0.9.0 or earlier
      text += " weights=" + hash_of_file(folder, model::kCustomWeights);
    }
    if (has_file(folder, "head_map.yaml")) {
      text += " head_map=" + hash_of_file(folder, "head_map.yaml");
    }
  }
  return text;
}

std::vector<c10::Device> devices_of(const model::LoadOptions& options) {
  std::vector<c10::Device> devices = {options.device};
  devices.insert(devices.end(), options.others.begin(), options.others.end());
  return devices;
}

std::string device_names(const model::LoadOptions& options) {
  std::string names = options.device.str();
  for (const c10::Device device : options.others) names.append(",").append(device.str());
  return names;
}

Models open_models(const std::vector<model::ModelFolder>& folders,
                   const model::LoadOptions& options) {
  Models models;
  for (const auto& folder : folders) {
    model::LoadOptions own = options;
    if (&folder != &folders.back()) own.options.clear();
    models.push_back(open_model(folder, own));
  }
  if (models.size() < 2 || models[0]->scale() == 1) return models;
  if (models[0]->rules().frames_alone || !models[1]->rules().frames_alone) {
    throw Error(
        ExitCode::usage,
        fmt::format("--model {}+{}: the first must be an x1 model, or a multi-frame model such as "
                    "oasis-small-v3 followed by a per-frame model such as realesr-general-x4v3",
                    folders[0].card.name, folders[1].card.name));
  }
  return models;
}

std::string describe(const Models& models, const std::vector<model::ModelFolder>& folders) {
  std::string text;
  for (std::size_t i = 0; i < models.size(); ++i) {
    std::string one = models[i]->description();
    const std::string& name = folders[i].card.name;
    if (one.starts_with(name)) one.replace(0, name.size(), catalogue::reported_name(folders[i]));
    text += (i == 0 ? "" : ", then ") + one;
  }
  return text;
}

std::shared_ptr<const Models> OpenModels::open(const std::string& name,
                                               const model::LoadOptions& options,
                                               std::optional<double> denoise) {
  const bool same = name == name_ && denoise == denoise_ && options.device == options_.device &&
                    options.precision == options_.precision &&
                    options.direct_convolution == options_.direct_convolution;
  if (same && models_) return models_;
  name_ = name;
  denoise_ = denoise;
  options_ = options;
  models_.reset();
  const auto folders = find_models(name, denoise);
  identity_ = {model_identity(folders), catalogue::SettingsHash(folders),
               model::user_code_hash(folders), model::summarise_adapter(folders, options.device)};
  steps_ = steps_of_runs(name, folders);
  models_ = std::make_shared<const Models>(open_models(folders, options));
  description_ = describe(*models_, folders);
  return models_;
}

}  // namespace oasis::infer
