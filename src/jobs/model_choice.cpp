#include "jobs/model_choice.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <numbers>
#include <optional>
#include <utility>
#include <vector>

#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "core/clock.h"
#include "core/files/file_hash.h"
#include "core/progress.h"
#include "infer/memory/planned_scenes.h"
#include "jobs/device_list.h"
#include "model/family.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace {

constexpr double kPatience = 600;        // seconds that the sharpest model may take, unless told
constexpr double kStrongNoise = 2;       // code values, which the fast published model leaves
constexpr std::int64_t kTrialSide = 96;  // pixels of the part that is timed

constexpr const char* kSharpest = "realesrgan-x4plus";
constexpr const char* kFast = "realesr-animevideov3";
constexpr const char* kShipped = "oasis-student";
constexpr const char* kCleaner = "oasis-tiny";  // also ships

/// For models that nobody has asked for by name: without a network another one is soon at work. A
/// download that has begun may take its time.
catalogue::FetchOptions without_waiting() {
  catalogue::FetchOptions options;
  options.patience.begin_seconds = 3;
  options.patience.stall_seconds = 5;
  options.patience.tries = 1;
  options.patience.pause_seconds = 0;
  return options;
}

/// Whether a published model can be had without a network.
bool is_at_hand(const char* name) {
  catalogue::FetchOptions options;
  options.download = false;
  try {
    catalogue::model_folder(name, options);
    return true;
  } catch (const Error&) {
    return false;
  }
}

/// The first installed model that has a merit (`model::Family`), if any.
std::optional<ModelChoice> installed_choice() {
  const auto catalogue = catalogue::Catalogue::load();
  for (const auto& entry : catalogue.entries()) {
    const auto folder = entry.upscales ? catalogue::installed(entry) : std::filesystem::path();
    if (folder.empty()) continue;
    const model::ModelFolder model(folder);
    const model::Family* family = model::find_family(model.card.family);
    if (family == nullptr || family->merit == nullptr) continue;
    const std::string reason = family->merit(model);
    if (!reason.empty()) return ModelChoice{entry.name, reason, ""};
  }
  return std::nullopt;
}

/// Seconds that a model takes for all frames, by the time for the middle of one.
double estimate(const std::string& name, const media::Frame& first, std::int64_t frames,
                const model::LoadOptions& options) {
  const c10::InferenceMode no_gradients;
  const auto model = open_model(catalogue::find_model(name, without_waiting()),
                                {options.device, options.precision});
  const std::int64_t height = std::min<std::int64_t>(first.height, kTrialSide);
  const std::int64_t width = std::min<std::int64_t>(first.width, kTrialSide);
  const at::Tensor part = at::rand({1, 3, 1, height, width}) * 2 - 1;
  model->upscale(part);  // the first time prepares the weights
  const auto start = std::chrono::steady_clock::now();
  model->upscale(part).cpu();
  const double pixels = static_cast<double>(first.width) * first.height;
  return seconds_since(start) * pixels / static_cast<double>(width * height) *
         static_cast<double>(frames);
}

/// What `oasis-models default` was told. A folder may have gone since.
std::optional<ModelChoice> settled_choice() {
  const std::string name = catalogue::default_model();
  std::error_code none;
  if (name.empty()) return std::nullopt;
  if (std::filesystem::path(name).is_absolute() &&
      !std::filesystem::exists(std::filesystem::path(name) / "model.yaml", none)) {
    log::warn("{}, your default, is no longer a model: oasis-models default chooses another", name);
    return std::nullopt;
  }
  return ModelChoice{name, "your choice with oasis-models default", ""};
}

ModelChoice choose_fast(const media::Frame& first, const std::string& sharper) {
  if (noise_level(first) > kStrongNoise) {
    return {fmt::format("{}+{}", kCleaner, kFast), "fast, and removes noise", sharper};
  }
  return {kFast, "fast, with clean edges", sharper};
}

ModelChoice choose_published(const media::Frame& first, std::int64_t frames,
                             const model::LoadOptions& options, double patience) {
  const double seconds = estimate(kSharpest, first, frames, options);
  if (frames > 0 && seconds <= patience) {
    return {kSharpest, fmt::format("the sharpest model, about {}", format_duration(seconds)),
            fmt::format("--model {} is much faster", kFast)};
  }
  const std::string sharper =
      fmt::format("--model {} is sharper{}", kSharpest,
                  frames > 0 ? fmt::format(", about {}", format_duration(seconds)) : "");
  catalogue::model_folder(kFast, without_waiting());  // throws if it cannot be had
  return choose_fast(first, sharper);
}

}  // namespace

ModelChoice choose_model(const media::Frame& first, std::int64_t frames,
                         const model::LoadOptions& options, std::optional<double> within) {
  if (const auto choice = settled_choice()) return *choice;
  if (const auto choice = installed_choice()) return *choice;
  try {
    return choose_published(first, frames, options, within.value_or(kPatience));
  } catch (const Error& error) {
    if (error.code() == ExitCode::interrupted || error.code() == ExitCode::terminated) {
      throw;
    }
    log::warn("{}", error.what());
    if (is_at_hand(kFast)) return choose_fast(first, "");
    return {kShipped, "it ships with the program", ""};
  }
}

double noise_level(const media::Frame& frame) {
  constexpr std::int64_t block = 16;
  if (std::min(frame.width, frame.height) < block + 2) return 0;
  const c10::InferenceMode no_gradients;
  const at::Tensor rgb =
      at::from_blob(const_cast<float*>(frame.rgb.data()), {3, frame.height, frame.width});
  const at::Tensor luma = 0.299 * rgb[0] + 0.587 * rgb[1] + 0.114 * rgb[2];
  // Blind to flat areas and to edges along either axis.
  const at::Tensor response = luma.diff(2, 0).diff(2, 1).abs().unsqueeze(0);
  const at::Tensor levels = at::avg_pool2d(response, {block, block}).flatten();
  const double quartile = std::get<0>(levels.kthvalue(levels.numel() / 4 + 1)).item<double>();
  return 255 * quartile * std::sqrt(std::numbers::pi / 2) / 6;
}

std::string tell(const ModelChoice& choice) {
  log::info("model: {} ({}){}", choice.name, choice.reason,
            choice.other.empty() ? "" : "; " + choice.other);
  return choice.name;
}

std::vector<std::string> names_in(const std::string& name) {
  const auto plus = name.find('+');
  if (plus == std::string::npos || std::filesystem::exists(name)) return {name};
  return {name.substr(0, plus), name.substr(plus + 1)};
}

std::vector<model::ModelFolder> find_models(const std::string& name) {
  std::vector<model::ModelFolder> folders;
  for (const std::string& part : names_in(name)) folders.push_back(catalogue::find_model(part));
  return folders;
}

std::string model_identity(const std::vector<model::ModelFolder>& folders) {
  std::string text;
  for (const auto& [path, card, yaml] : folders) {
    text += (text.empty() ? "" : " + ") + card.name;
    for (const auto& [file, hash] : card.files) text += fmt::format(" {}={}", file, hash);
    const auto head_map = path / "head_map.yaml";
    if (!path.empty() && std::filesystem::exists(head_map)) {
      text += " head_map=" + file_hash(head_map);
    }
  }
  return text;
}

model::LoadOptions loading_of(const FileOptions& options) {
  const auto devices = options.devices.empty() ? std::vector{parse_device(options.device)}
                                               : parse_device_list(options.devices, devices_here());
  return {devices.front(),
          parse_precision(options.precision, devices.front()),
          options.model_options,
          {devices.begin() + 1, devices.end()}};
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
    const bool last = &folder == &folders.back();
    models.push_back(open_model(
        folder, last ? options
                     : model::LoadOptions{options.device, options.precision, {}, options.others}));
  }
  if (models.size() == 2 && (models[0]->rules().frames_alone || !models[1]->rules().frames_alone)) {
    throw Error(ExitCode::usage,
                fmt::format("--model {}+{}: the first must see several frames, as oasis-tiny does, "
                            "and the second single ones, as realesr-animevideov3 does",
                            folders[0].card.name, folders[1].card.name));
  }
  return models;
}

std::string describe(const Models& models) {
  std::string text;
  for (const auto& model : models) text += (text.empty() ? "" : ", then ") + model->description();
  return text;
}

std::shared_ptr<const Models> OpenModels::open(const std::string& name,
                                               const model::LoadOptions& options) {
  const bool same =
      name == name_ && options.device == options_.device && options.precision == options_.precision;
  if (same && models_) return models_;
  name_ = name;
  options_ = options;
  models_.reset();
  const auto folders = find_models(name);
  identity_ = model_identity(folders);
  models_ = std::make_shared<const Models>(open_models(folders, options));
  return models_;
}

std::unique_ptr<infer::SceneModel> on_scenes(const Models& models,
                                             const infer::SceneSettings& scene) {
  infer::ModelChain chain;
  for (const auto& model : models) chain.push_back(model.get());
  return infer::make_planned_scenes(chain, scene,
                                    {.keep_chunk = scene.chunk != infer::SceneSettings().chunk});
}

infer::UpscaleSettings settle_frames(const FileOptions& options, const Models& models) {
  infer::UpscaleSettings frames = options.frames;
  const model::ClipRules rules = models.back()->rules();
  if (rules.per_pixel_local) frames.strength = 1;  // no detail of its own to turn down
  frames.source_colors &=
      options.scene.color_fix.empty() && !rules.per_pixel_local && !rules.corrects_colors;
  return frames;
}

}  // namespace oasis::jobs
