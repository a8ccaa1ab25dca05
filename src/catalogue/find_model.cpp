// Resolves a model's name to its folder. A catalogue model that is not installed yet is downloaded
// first.
#include <fmt/format.h>

#include <system_error>

#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "model/custom/custom_folder.h"
#include "model/family.h"
#include "oasis/core/error.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

fs::path path_of(const ModelLocation& location, const std::string& name,
                 const FetchOptions& options) {
  const auto& [path, entry, checkpoint] = location;
  if (!path.empty()) return path;
  if (entry && entry->upscales) return ensure(*entry, options);
  if (entry) {
    throw Error(ExitCode::usage, fmt::format("{} is not an upscaling model, but weights for "
                                             "training or evaluation; see oasis-models list",
                                             name));
  }
  std::error_code error;
  const bool is_folder = fs::is_directory(name, error);
  if (!is_folder && (name.ends_with(".pth") || name.ends_with(".safetensors"))) {
    throw Error(ExitCode::usage, fmt::format("{}: no such file", name));
  }
  const std::string others = suggest_models(name);
  if (is_folder || name.find('/') != std::string::npos) {
    throw Error(ExitCode::usage,
                fmt::format("{}: not a model folder: there is no model.yaml and no checkpoint{}",
                            name, others));
  }
  throw Error(ExitCode::usage,
              fmt::format("unknown model '{}'{}{} oasis-models list shows the available models",
                          name, others, others.ends_with('?') ? "" : ":"));
}

}  // namespace

fs::path model_folder(const std::string& name, const FetchOptions& options) {
  return path_of(locate_model(name), name, options);
}

model::ModelFolder find_model(const std::string& name, const FetchOptions& options) {
  if (const model::Family* family = model::family_without_files(name)) {
    return model::ModelFolder::without_files(family->name);
  }
  const ModelLocation location = locate_model(name);
  model::ModelFolder folder = location.checkpoint
                                  ? *location.checkpoint
                                  : model::model_at(path_of(location, name, options));
  model::require_custom_opener(folder);
  return folder;
}

bool has_denoise(const std::string& name) {
  std::error_code error;
  if (fs::exists(fs::path(name) / "model.yaml", error)) return false;
  try {
    return !Catalogue::load().at(name).weak_denoise.empty();
  } catch (const Error&) {
    // `name` is not in the catalogue: it is a weight file, or `find_model` will report it.
    return false;
  }
}

model::ModelFolder find_denoising_model(const std::string& name, double strength,
                                        const FetchOptions& options) {
  if (!(strength >= 0 && strength <= 1)) {
    throw Error(ExitCode::usage, fmt::format("--denoise {}: choose from 0 to 1", strength));
  }
  if (!has_denoise(name)) {
    throw Error(
        ExitCode::usage,
        fmt::format(
            "--denoise: {} has no such setting; omit it, or use --model realesr-general-x4v3",
            name));
  }
  model::ModelFolder folder = find_model(name, options);
  if (strength == 1) return folder;
  const model::ModelFolder twin = find_model(Catalogue::load().at(name).weak_denoise, options);
  if (folder.card.network.empty() || twin.card.network != folder.card.network) {
    throw Error(
        ExitCode::usage,
        fmt::format("--denoise: {} and {} should be per-frame networks of one architecture; "
                    "correct weak_denoise in the catalogue",
                    name, twin.card.name));
  }
  folder.card.name += fmt::format(" (denoise {})", strength);
  folder.card.blend = {twin.path, 1 - strength};
  return folder;
}

}  // namespace oasis::catalogue
