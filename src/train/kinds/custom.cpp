// Trains a model that the user's program supplies (`Extensions::model`).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "config/read_value.h"
#include "core/files/home_path.h"
#include "core/format_size.h"
#include "core/precision.h"
#include "model/custom/base_models.h"
#include "model/custom/custom_folder.h"
#include "oasis/checkpoint/safetensors.h"
#include "oasis/core/log.h"
#include "train/extensions.h"
#include "train/kinds/run_kind.h"
#include "train/loop/objective.h"
#include "train/memory_plan.h"
#include "train/models/custom_upscaler.h"
#include "train/parameter_groups.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"

namespace oasis::train {
namespace {

using config::ConfigNode;

constexpr const char* kAdapterAdvice =
    "To add layers to OASIS and keep its keys, use an adapter (docs/library.md)";

/// Throws an error that lists the keys in `root` that only built-in models support. Keys set to
/// `off` are removed from `root`, not refused.
void refuse_keys_of_oasis(const ConfigNode& root) {
  std::vector<std::string> found;
  const auto find = [&](const ConfigNode& node, const std::string& prefix,
                        std::initializer_list<const char*> keys) {
    for (const char* key : keys) {
      node.remove_if_off(key);
      if (node.has(key)) found.push_back(prefix + key);
    }
  };
  root.remove_if_off("start");
  find(root, "",
       {"network", "pretrain", "latent_noise", "head_map", "rho", "routing_samples", "encodes_lq",
        "timestep", "sigma", "projector", "projector_init", "projector_init_samples", "lora",
        "distil", "adapter"});
  if (root.has("train")) {
    find(root.child("train"), "train.", {"parts", "condition_dropout", "decoded_frames"});
  }
  if (root.has("loss")) find(root.child("loss"), "loss.", {"equivariance", "latent_target"});
  if (found.empty()) return;
  const std::string message = fmt::format(
      "not available with a custom model: {}. Remove {}, or override a base's value with off; "
      "the model's own settings belong under custom:. {}",
      fmt::join(found, ", "), found.size() == 1 ? "this key" : "these keys", kAdapterAdvice);
  const std::string& first = found.front();
  const std::size_t dot = first.find('.');
  if (dot == std::string::npos) root.fail(first, message);
  root.child(first.substr(0, dot)).fail(first.substr(dot + 1), message);
}

class CustomRun final : public RunKind {
 public:
  void read_model(const ConfigNode& root, TrainConfig& config) override {
    refuse_keys_of_oasis(root);
    // A checkpoint has no hashes of the start model, so only its name can be compared.
    if (root.has("start"))
      config.stated_start = read_result_path(root, "start", config::Effect::model);
  }

  void read_train(const ConfigNode& node, TrainConfig& config) override {
    read(node, "recompute", config.recompute, recompute_names(), config::Effect::none);
  }

  void read_loss(const ConfigNode& node, LossConfig& loss) override {
    loss.latent = 0;
    read_or_off(node, "latent", loss.latent);
  }

  void read_rest(const ConfigNode& root, TrainConfig& config) override {
    read_teacher_or_sharpening(root, config);
    refuse_muon(root, config);
  }

  // The run keeps no copy of its start model, which only `read_start` looks for.
  StartModel find_model(const ConfigNode& /*root*/, TrainConfig& /*config*/,
                        Missing& /*missing*/) override {
    return {};
  }

  void read_start(const ConfigNode& root, TrainConfig& config) override {
    if (!root.has("start") || !CheckpointFolder(config.output).steps().empty()) return;
    const std::string name = root.text("start");
    const std::filesystem::path path = catalogue::locate_model(path_from(name)).path;
    if (path.empty() || catalogue::model_at(path).card.family != model::kCustomFamily) {
      root.fail("start",
                fmt::format("start: {} is {}. Name an earlier result of this custom model, or set "
                            "start to off. {}",
                            name, path.empty() ? "missing" : "not a custom model", kAdapterAdvice));
    }
    check_files(start_.emplace(catalogue::model_at(path)));
  }

  ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                             const Extensions& extensions) const override {
    const c10::ScalarType precision = precision_from(config.precision, device);
    model::NetworkLoads observed(/*inference=*/false);
    auto made =
        with_plain_passes(make_custom_model(extensions, config.seed, device, precision), config);
    made.bases = record_bases(observed);
    if (config.evaluation) made.make_upscaler = borrow_as_upscaler(*made.model, observed, device);
    if (!start_) return made;
    if (start_->yaml) model::warn_of_changed_bases(start_->yaml->dump(), made.bases, start_->path);
    made.start = load_custom_weights(*made.model, *start_);
    return made;
  }

  PassResults results(const TrainConfig& config) const override {
    return {true, config.loss.latent > 0 || config.needs.target_latent};
  }

  // Even a new model is scored, since its factory may have loaded trained weights.
  bool scores_start(const TrainConfig& /*config*/) const override { return true; }

  // Builds the model with its losses, in order to count their parameters.
  PlannedModel report_plan(const TrainConfig& config, c10::Device device, int world,
                           const Extensions& extensions) const override {
    const auto objective = std::make_shared<Objective>(config, device, extensions, std::nullopt);
    const nn::NamedTensors trained = objective->parameters();
    const std::size_t of_critic = trained.size() - objective->model().trained().size();
    require_shardable(assign_update_rules(trained, config.optimizer, of_critic), world);
    const std::int64_t count = element_count(trained);
    const std::int64_t bytes =
        4 * count + optimizer_bytes(count, config, world) + config.needs.activation_bytes;
    log::info(
        "{} trained parameters need {} per process beyond the weights. That leaves out the "
        "activations of a custom model, which --dry-run measures",
        count, format_size(bytes));
    require_training_room(trained, config, device, world);
    if (device.is_cpu()) require_ram(config, world * bytes, "train fewer parameters");
    return {count, [objective] { return objective->make_upscaler()(); }};
  }

  // Adds model.yaml and the buffers, unless the model's `save` has written a standard model folder.
  void complete_folder(const std::filesystem::path& folder, const TrainableModel& model,
                       const TrainConfig& config, const std::string& provenance,
                       const std::string& bases) const override {
    if (exists(folder / "model.yaml")) return;
    if (const nn::NamedTensors& buffers = model.stored_buffers(); !buffers.empty()) {
      checkpoint::write_safetensors(folder / model::kCustomBuffers,
                                    {buffers.begin(), buffers.end()});
    }
    model::write_model_card(folder, model::custom_card(provenance),
                            model::custom_settings(config.text) + bases);
  }

  // The model names its own weight files, and model.yaml lists them.
  std::vector<std::string> own_files(const std::filesystem::path& folder) const override {
    std::vector<std::string> names;
    failure_of([&] {
      const model::ModelFolder result(folder);
      for (const auto& file : result.card.files) names.push_back(file.first);
    });
    return names;
  }

  // Up to release 0.9.0, the results had no model.yaml, so the run's log identifies them.
  bool is_result(const std::filesystem::path& folder) const override {
    return exists(folder.parent_path() / "log.csv") || RunKind::is_result(folder);
  }

  // Applying the `custom:` settings can fail, since they may name files that have moved.
  void restore_settings(const TrainConfig& config, const StoredRun& run,
                        const std::function<bool()>& is_model_needed) const override {
    if (model::custom_settings(run.state->config) == model::custom_settings(config.text)) return;
    if (!is_model_needed()) return;
    configure_inference(*run.configuration(), config.supplied.configure);
  }

  void explain_use(const TrainConfig& /*config*/, const std::string& model) const override {
    explain_use_in_program(model);
  }

 private:
  /// The result that the model starts from, until the run has a checkpoint.
  std::optional<model::ModelFolder> start_;
};

}  // namespace

std::shared_ptr<RunKind> custom_run() { return std::make_shared<CustomRun>(); }

}  // namespace oasis::train
