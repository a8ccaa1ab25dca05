#include "jobs/model_choice/model_choice.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <functional>
#include <map>
#include <numbers>
#include <optional>
#include <utility>

#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "catalogue/usual_paths.h"
#include "core/duration.h"
#include "core/files/home_path.h"
#include "core/files/input_identity.h"
#include "core/luma.h"
#include "core/progress.h"
#include "jobs/distillation_job.h"
#include "jobs/model_choice/speed_trial.h"
#include "model/family.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace {

// The seconds that the sharpest model may take without `--within`.
constexpr double kPatience = 600;
// The noise level, in 8-bit code values, above which the fast published models leave noise.
constexpr double kStrongNoise = 2;

/// Published models of one scale.
struct ModelTier {
  const char* sharpest;
  const char* fast;
};

constexpr ModelTier kX2Models{"realesrgan-x2plus", "2xNomosUni_span_multijpg"};
constexpr ModelTier kX4Models{"realesrgan-x4plus", "realesr-general-x4v3"};
constexpr const char* kForAnimation = "--model realesr-animevideov3 is for animation";
constexpr const char* kShipped = "oasis-small-v3";

/// Returns the download options for automatically chosen models. Timeouts are short, so that an
/// offline machine soon falls back to another model. A download that progresses is not limited.
catalogue::FetchOptions without_waiting() {
  catalogue::FetchOptions options;
  options.patience.begin_seconds = 3;
  options.patience.stall_seconds = 5;
  options.patience.tries = 1;
  options.patience.pause_seconds = 0;
  return options;
}

/// Returns the first installed model that its family recommends (`model::Family::merit`), if any.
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

bool means_auto(const std::string& name) {
  return std::holds_alternative<AutomaticModel>(parse_model_request(name));
}

/// Returns the model set with `oasis-models default`, unless its folder or weight file is gone.
std::optional<ModelChoice> settled_choice() {
  const std::string name = catalogue::default_model();
  std::error_code none;
  if (name.empty() || means_auto(name)) return std::nullopt;
  if (std::filesystem::path(name).is_absolute() && !std::filesystem::is_regular_file(name, none) &&
      !catalogue::is_run_or_checkpoint(name) &&
      !std::filesystem::exists(std::filesystem::path(name) / "model.yaml", none)) {
    log::warn("{}, your default, is no longer a model: oasis-models default chooses another", name);
    return std::nullopt;
  }
  return ModelChoice{name, "set with oasis-models default", ""};
}

/// Chooses among the published models by timing them.
class PublishedModels {
 public:
  PublishedModels(const FileOptions& options, ModelTask task)
      : options_(options), task_(std::move(task)) {
    task_.loading.options.clear();
  }

  /// Returns the estimated seconds that the model `name` takes for all frames. Each model is timed
  /// only once.
  double estimate(const std::string& name) {
    if (const auto known = seconds_.find(name); known != seconds_.end()) return known->second;
    const infer::Models models = infer::open_models(infer::find_models(name), task_.loading);
    SizeRequest size;
    size.prescale = options_.size.prescale && task_.output;
    const Size input = network_input(task_.source, task_.output.value_or(task_.source), size,
                                     models.back()->scale());
    const auto frames = static_cast<double>(task_.frames);
    return seconds_[name] = seconds_per_frame(models, {}, input) * frames;
  }

  ModelChoice choose() {
    if (prefers_x2(task_.source, task_.output)) {
      if (const auto x2 = choose_among(kX2Models)) return *x2;
    }
    if (const auto x4 = choose_among(kX4Models)) return *x4;
    return {kShipped, "the bundled model", kForAnimation};
  }

 private:
  std::optional<ModelChoice> choose_among(const ModelTier& tier) {
    std::string sharper = fmt::format("--model {} is sharper", tier.sharpest);
    const auto try_sharpest = [&] {
      catalogue::model_folder(tier.sharpest, fetching_);
      estimate(tier.sharpest);
    };
    if (task_.frames > 0 && succeeds(try_sharpest)) {
      const double seconds = estimate(tier.sharpest);
      if (seconds <= options_.within.value_or(kPatience)) {
        return ModelChoice{tier.sharpest,
                           fmt::format("the sharpest model, about {}", format_duration(seconds)),
                           fmt::format("--model {} is much faster", tier.fast)};
      }
      sharper += fmt::format(", about {}", format_duration(seconds));
    }
    if (!succeeds([&] { catalogue::model_folder(tier.fast, fetching_); })) return std::nullopt;
    const std::string others = fmt::format("{}; {}", sharper, kForAnimation);
    if (noise_level(task_.sample()) > kStrongNoise) {
      return ModelChoice{fmt::format("{}+{}", kShipped, tier.fast), "fast, and removes noise",
                         others};
    }
    return ModelChoice{tier.fast, "fast, for any footage", others};
  }

  /// Runs `attempt` and returns whether it succeeded. The first failure is logged and disables
  /// further downloads, unless it was a lack of memory.
  bool succeeds(const std::function<void()>& attempt) {
    try {
      attempt();
      return true;
    } catch (const catalogue::DownloadForbidden& error) {
      if (std::exchange(fetching_.download, false)) log::info("{}", error.what());
      return false;
    } catch (const Error& error) {
      if (error.code() == ExitCode::interrupted || error.code() == ExitCode::terminated) throw;
      if (fetching_.download) log::warn("{}", error.what());
      fetching_.download = fetching_.download && error.code() == ExitCode::out_of_memory;
      return false;
    }
  }

  const FileOptions& options_;
  ModelTask task_;
  catalogue::FetchOptions fetching_ = without_waiting();
  std::map<std::string, double> seconds_;
};

/// The order of preference for the default and the automatic request.
ModelChoice preferred_model(const FileOptions& options, bool on_gpu,
                            const std::function<ModelChoice()>& published) {
  const bool automatic = std::holds_alternative<AutomaticModel>(options.model);
  const auto settled = automatic ? std::nullopt : settled_choice();
  if (settled && (!options.denoise || infer::takes_denoise(settled->name))) return *settled;
  if (options.denoise) return {kX4Models.fast, "selected by --denoise", ""};
  if (automatic) return published();
  auto trained = catalogue::stage_results(2);
  for (std::filesystem::path& model : trained) model = catalogue::recommended_model(model);
  if (!trained.empty() && on_gpu) {
    return {std::filesystem::absolute(trained.front()), "the result of stage 2",
            trained.size() == 1 ? "" : "you also trained --model " + as_typed(trained[1])};
  }
  ModelChoice choice{kShipped, "the bundled model", "--model auto picks a sharper third-party one"};
  if (const auto installed = installed_choice()) {
    choice = *installed;
  } else if (options.within || means_auto(catalogue::default_model())) {
    choice = published();
  }
  if (trained.empty()) return choice;
  choice.other += fmt::format("{}--model {} runs the model that you trained, the default on a GPU",
                              choice.other.empty() ? "" : "; ", as_typed(trained.front()));
  return choice;
}

}  // namespace

ModelRequest parse_model_request(const std::string& name) {
  if (name.empty()) return DefaultModel();
  if (name != "auto") return name;
  const auto location = catalogue::locate_model(name);
  return location.path.empty() && !location.entry ? ModelRequest(AutomaticModel()) : name;
}

bool prefers_x2(Size source, std::optional<Size> output) {
  return output && output->width <= 2 * source.width && output->height <= 2 * source.height;
}

ModelChoice select_model(const FileOptions& options, const ModelTask& task) {
  if (const auto* name = std::get_if<NamedModel>(&options.model)) return {*name, "", ""};
  if (const auto* distil = std::get_if<DistilledModel>(&options.model)) {
    return {(*distil)(task.distillation()), "", ""};
  }
  PublishedModels published(options, task);
  ModelChoice choice =
      preferred_model(options, task.loading.device.is_cuda(), [&] { return published.choose(); });
  const std::optional<double>& within = options.within;
  if (!within) return choice;
  if (task.frames == 0) {
    log::warn("--within: the input does not state its length, so its time cannot be estimated");
  } else if (const double seconds = published.estimate(choice.name); seconds > *within) {
    log::warn(
        "--within: {} cannot be met: {} needs about {}. A smaller output with --prescale is faster",
        format_duration(*within), choice.name, format_duration(seconds));
  }
  return choice;
}

std::string implicit_default(const FileOptions& options, bool on_gpu) {
  if (!std::holds_alternative<DefaultModel>(options.model) || options.denoise) return {};
  const std::string name = catalogue::default_model();
  if (!name.empty() && !means_auto(name)) return {};
  return preferred_model(options, on_gpu, [] { return ModelChoice(); }).name;
}

std::string request_key(const FileOptions& options, const std::string& named) {
  if (std::holds_alternative<AutomaticModel>(options.model)) return short_hash("auto");
  if (!std::holds_alternative<DefaultModel>(options.model)) return short_hash("named " + named);
  const std::string name = catalogue::default_model();
  if (name.empty()) return short_hash(options.within ? "default auto" : "default");
  return short_hash("default " + (infer::is_installed(name)
                                      ? infer::model_identity(infer::find_models(name))
                                      : name));
}

double noise_level(const media::Frame& frame) {
  constexpr std::int64_t block = 16;
  if (std::min(frame.width, frame.height) < block + 2) return 0;
  const c10::InferenceMode no_gradients;
  const at::Tensor rgb =
      at::from_blob(const_cast<float*>(frame.rgb.data()), {3, frame.height, frame.width});
  const at::Tensor luma = bt601_luma(rgb, 0);
  // This second difference is zero in flat areas and on horizontal or vertical edges.
  const at::Tensor response = luma.diff(2, 0).diff(2, 1).abs().unsqueeze(0);
  const at::Tensor levels = at::avg_pool2d(response, {block, block}).flatten();
  const double quartile = std::get<0>(levels.kthvalue(levels.numel() / 4 + 1)).item<double>();
  return 255 * quartile * std::sqrt(std::numbers::pi / 2) / 6;
}

}  // namespace oasis::jobs
