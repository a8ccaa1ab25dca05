#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "train/config/sections.h"
#include "train/models/trainable_model.h"
#include "train/ridge.h"
#include "train/run/resume_check.h"
#include "train/run/run_warnings.h"
#include "train/start_model.h"
#include "train/training_plan.h"

namespace oasis::train {

/// The results that a pass must compute. Those that it leaves out are undefined tensors.
struct PassResults {
  bool video;
  bool target_latent;
};

/// The functions through which a kind completes its start model from the training samples.
struct StartTools {
  const StoredRun& stored;
  std::function<RidgeFit(const TrainConfig&, std::int64_t samples)> fit_projector;
  /// Returns the name or file of the run's head map, and routes the heads first if necessary.
  std::function<std::string(const TrainConfig&, std::int64_t samples)> find_head_map;
  Warn warn;
  Warn advise;  ///< like `warn`, but silent with `--no-advice`
  bool leads;   ///< true on rank 0, which runs before the others and alone writes files
};

/// A model's size and a factory of upscalers, from which an evaluation is planned.
struct PlannedModel {
  std::int64_t trained_parameters = 0;
  MakeUpscaler make_upscaler = {};
};

/// One kind of training run, with the settings that only this kind has. The trainer asks it for
/// everything in which kinds differ. The defaults suit a model whose memory use is unknown until it
/// is loaded, and whose `save` writes a complete model folder.
class RunKind {
 public:
  virtual ~RunKind() = default;

  // Keys and their checks. `load_train_config` calls these functions once each, in this order.

  /// Reads the keys that define the model. Like the next three, it opens no file.
  virtual void read_model(const config::ConfigNode& root, TrainConfig& config) = 0;
  /// Read the kind's own keys of the sections `train:` and `loss:`.
  virtual void read_train(const config::ConfigNode& /*node*/, TrainConfig& /*config*/) {}
  virtual void read_loss(const config::ConfigNode& /*node*/, LossConfig& loss) { loss.latent = 0; }
  /// Reads the remaining keys, and refuses the shared settings that this kind cannot use.
  virtual void read_rest(const config::ConfigNode& root, TrainConfig& config) = 0;
  /// Finds the files that the kind's keys name, and returns the model that the run starts from.
  virtual StartModel find_model(const config::ConfigNode& root, TrainConfig& config,
                                Missing& /*missing*/) {
    return find_start(root, config);
  }
  /// Reads what depends on the start model's files. It is called only if the run is to be trained.
  virtual void read_start(const config::ConfigNode& /*root*/, TrainConfig& /*config*/) {}
  /// Adds the command that would create the missing start model, if one is known.
  virtual void explain_missing_start(const TrainConfig& /*config*/, MissingFile& /*start*/) const {}

  // The model, its pass and its targets.

  /// Builds the model and its passes. `config` and the kind must outlive the result.
  virtual ModelInTraining make_model(const TrainConfig& config, c10::Device device,
                                     const Extensions& extensions) const = 0;
  /// What the losses need from a pass that updates the model.
  virtual PassResults results(const TrainConfig& config) const {
    return {true, config.loss.latent > 0};
  }
  /// The sharpening of the HQ frames with which validation compares the output.
  virtual std::optional<data::SharpenOptions> validation_sharpening(
      const TrainConfig& config) const {
    return config.sharpen;
  }

  // The start model.

  /// Gives the run its own copy of the start model, and points `config.start` to it. Returns the
  /// model that the result is compared with. All ranks call this.
  virtual std::filesystem::path prepare_start(TrainConfig& config, const StartTools& tools) const;
  /// Whether the model is scored before the first step.
  virtual bool scores_start(const TrainConfig& config) const { return !config.start.empty(); }
  /// Loads `config.start` for that score. It has the weights and settings of inference, but
  /// computes like a model in training, so that equal weights get equal scores.
  virtual std::unique_ptr<TrainableModel> load_start(const TrainConfig& config,
                                                     c10::Device device) const {
    return make_model(config, device, {}).model;
  }
  /// Whether the model uses the start model's projector, as `--ridge` and `--check-start` require.
  virtual bool has_projector() const { return false; }

  // Memory and time. `world` is the number of ranks.

  /// Throws early the errors that loading the model would throw, and if the run cannot fit.
  virtual void check(const TrainConfig& /*config*/, c10::Device /*device*/, int /*world*/) const {}
  /// Checks and logs the run's memory for `--plan`.
  virtual PlannedModel report_plan(const TrainConfig& config, c10::Device device, int world,
                                   const Extensions& extensions) const;
  /// Chooses the memory plan before the model is loaded. Without one, the trainer plans from the
  /// loaded parameters. All ranks call this.
  virtual std::optional<TrainingPlan> plan_step(const TrainConfig& /*config*/,
                                                c10::Device /*device*/, Comm& /*comm*/) const {
    return {};
  }
  /// Estimates the RAM of this machine's `ranks`, without their data loaders. All ranks call this.
  virtual std::int64_t ram_bytes(const TrainConfig& config, c10::Device device, Comm& comm,
                                 int ranks) const;
  /// Estimates what an evaluation needs, before the model is loaded.
  virtual EvaluationNeeds evaluation_needs(const TrainConfig& /*config*/,
                                           const model::LoadOptions& /*options*/,
                                           int /*world*/) const {
    return {};
  }
  /// Returns the table of estimated VRAM for a terminal of `width` columns, or an empty string.
  virtual std::string describe_vram(const TrainConfig& /*config*/, c10::Device /*device*/,
                                    int /*world*/, std::size_t /*width*/) const {
    return {};
  }
  /// A lower bound on the days that the run takes on a CPU.
  virtual double cpu_days(const TrainConfig& /*config*/) const { return 0; }

  // Saving and resuming.

  /// Adds what `TrainableModel::save` did not write to `folder`. `bases` is from `make_model`.
  virtual void complete_folder(const std::filesystem::path& /*folder*/,
                               const TrainableModel& /*model*/, const TrainConfig& /*config*/,
                               const std::string& /*provenance*/,
                               const std::string& /*bases*/) const {}
  /// Lists the files of an earlier result that a run wrote under names unknown to the trainer.
  virtual std::vector<std::string> own_files(const std::filesystem::path& /*folder*/) const {
    return {};
  }
  /// Whether a run wrote `folder`, which is in the output folder, so that it may be replaced.
  virtual bool is_result(const std::filesystem::path& folder) const {
    return exists(folder / "model.yaml");
  }
  /// Lists the changed settings that prevent resuming, beyond those that all kinds share.
  virtual std::vector<std::string> resume_conflicts(const TrainConfig& /*config*/,
                                                    const StoredRun& /*run*/) const {
    return {};
  }
  /// Restores the kind's settings from `run`, which has no step left.
  /// `is_model_needed` is slow, and tells whether the model must still be saved or scored.
  virtual void restore_settings(const TrainConfig& /*config*/, const StoredRun& /*run*/,
                                const std::function<bool()>& /*is_model_needed*/) const {}
  /// Logs how to run the finished `model`, a path that is quoted for the shell.
  virtual void explain_use(const TrainConfig& config, const std::string& model) const;
};

/// Returns the kind that the configuration `root` asks for, before it has read its keys.
std::shared_ptr<RunKind> choose_kind(const config::ConfigNode& root, const Supplied& supplied);

// Each of these is defined in the file of its name, as is `oasis_run`.
std::shared_ptr<RunKind> pretraining_run(Pretraining part);
std::shared_ptr<RunKind> frame_network_run();
std::shared_ptr<RunKind> decoder_distillation_run();
std::shared_ptr<RunKind> custom_run();

// Helpers for the kinds.

/// What the losses need from a pass that trains only the critic.
PassResults critic_results(const TrainConfig& config);

/// Returns `model` with passes that call its `predict_for_loss`, and compare the output with HQ.
ModelInTraining with_plain_passes(std::unique_ptr<TrainableModel> model, const TrainConfig& config);

/// Logs that only the user's own program can run `model`.
void explain_use_in_program(const std::string& model);

}  // namespace oasis::train
