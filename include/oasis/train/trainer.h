#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oasis/data/sample_source.h"
#include "oasis/train/custom_settings.h"
#include "oasis/train/loss_term.h"
#include "oasis/train/trainable_model.h"

namespace oasis::train {

class Comm;
class TestSets;
struct DryRun;
struct RunScores;
struct RunSession;
struct StepTimes;
struct TrainConfig;
struct ValidationResult;

/// The argument of the callback `Extensions::on_step`.
struct StepInfo {
  std::int64_t step = 0;  ///< optimizer steps so far, this one included
  int rank = 0;           ///< the rank of this process
  /// The step's row of `log.csv`, averaged over all ranks: "loss", "loss/NAME", "rate",
  /// "grad_norm" and others.
  const std::map<std::string, double>& values;
  /// The model, with the weights after this step's update. If the callback changes the weights, the
  /// next step overwrites those changes.
  TrainableModel& model;
  /// Set it to true, on any rank, to end the run after this step. The run then validates, saves a
  /// checkpoint and writes the model. If it is resumed later, it continues to `train.steps`.
  bool stop = false;
};

/// Custom parts of a training run. Each is optional, and every rank must supply the same ones.
///
/// With a custom model or custom losses, the trainer seeds LibTorch's default generator: from the
/// run's `seed` before it calls `model` or `losses`, and from `seed` and the sample's number before
/// each micro-batch. Random initialisation and dropout thus do not depend on the rank or on
/// resuming.
///
/// If the configuration has a section `evaluation`, rank 0 upscales whole test clips between steps,
/// in chunks and tiles as inference does. For this it runs the same instance of your custom model
/// or adapter that is being trained, in evaluation mode and without gradients, with the EMA weights
/// if the run keeps them. Your code must therefore accept other clip sizes than the training crop
/// (see `TrainableModel::inference_rules`). The trained weights, registered buffers and the default
/// generators are restored afterwards, but any other state that your code changes is not.
struct Extensions {
  /// Builds a custom model to train in place of an OASIS model. It receives the rank's device and
  /// the configuration's `precision`. The configuration must not have keys that only apply to OASIS
  /// models, such as `head_map`, and `loss.latent` is off by default.
  ///
  /// The trainer may call this function again after training, to check that a second instance can
  /// be restored from the saved state. Whenever a loss or `on_step` runs, the most recently built
  /// instance is the one that is being trained.
  std::function<std::unique_ptr<TrainableModel>(c10::Device, c10::ScalarType)> model = {};
  /// Creates loss terms that are added to the built-in losses of the configuration. With custom
  /// terms, the configuration may turn all built-in losses off.
  std::function<LossTerms(c10::Device)> losses = {};
  /// Supplies the training samples, in place of the configuration's `data.train`.
  std::shared_ptr<const data::SampleSource> samples = {};
  /// Called on every rank after each optimizer step, with gradients disabled; not in a dry run.
  std::function<void(StepInfo&)> on_step = {};
  /// Reads your own settings from the configuration's section `custom:`, and returns what the
  /// custom losses need. A key of that section that the function does not read is an error. It must
  /// not keep a reference to its argument.
  ///
  /// It is called once in each training process, before the other extensions are used, and also for
  /// `--plan`. If a resumed run of a custom model has no step left to train, the function may be
  /// called a second time, with the settings stored in the checkpoint.
  std::function<ExtensionNeeds(const CustomSettings&)> configure = {};
};

/// The state of a run when it ended.
struct TrainingResult {
  std::int64_t step = 0;
  std::int64_t skipped = 0;  ///< steps skipped because the gradient was not finite
  int signal = 0;            ///< SIGINT or SIGTERM if one ended the run; the state was saved
  double last_loss = 0;      ///< the latest "loss" in `log.csv`; 0 if this call took no step
};

/// Trains a model: samples in a fixed order, gradients averaged over micro-batches and ranks,
/// AdamW, validation, checkpoints and logs (docs/runs.md). With the same configuration and
/// thread count, a run on the CPU is bit-identical no matter where it was interrupted and resumed.
///
/// Under torchrun, Slurm or MPI, every process constructs a `Trainer` and makes the same calls. A
/// `Trainer` installs no signal handlers. To save on Ctrl-C, or to start the ranks from your
/// program, use `cli::train_main`.
class Trainer {
 public:
  /// Prepares a run: locks the output folder, loads the model, losses and data, and chooses the
  /// heads' attention patterns if the configuration asks for routing. Throws `oasis::Error` that
  /// names what is wrong or missing.
  ///
  /// `config` is a YAML file, or the name of a bundled one such as "stage1.yaml"
  /// (docs/configuration.md). Each of `overrides` has the form "a.b=c", as for `--set`. `device` is
  /// "cpu", "cuda" or "cuda:N"; if it is empty, a GPU is used if there is one.
  explicit Trainer(const std::filesystem::path& config,
                   const std::vector<std::string>& overrides = {}, const std::string& device = {},
                   const Extensions& extensions = {});

  Trainer(Trainer&& other) noexcept;
  ~Trainer();

  /// Restores the newest good checkpoint of the output folder, and returns false if there is none.
  /// Throws `oasis::Error` if the checkpoint's parameters differ from the model's in name, shape or
  /// order. It only warns if the checkpoint was written with a different set of `Extensions`, or
  /// with different names of custom loss values.
  bool resume();

  /// Trains to the last step and writes the model to `<output>/model`. If a resumed run has already
  /// reached that step and written its model, the model is left unchanged. Call this function only
  /// once. Throws `oasis::Error` if the output folder has checkpoints and `resume` was not called,
  /// if the run diverges, or if the model cannot be written. Exceptions thrown by the extensions
  /// reach the caller.
  TrainingResult run();

  // Internal: for the library itself; may change.

  /// Builds a trainer from an already parsed configuration, and loads the model and the networks
  /// that the losses need. `validation` may be empty. The samples come from `source`, and
  /// `extensions.samples` is ignored.
  Trainer(TrainConfig config, std::shared_ptr<const data::SampleSource> source, c10::Device device,
          std::shared_ptr<Comm> comm,
          std::function<ValidationResult(TrainableModel&, std::int64_t)> validation,
          const Extensions& extensions = {}, std::shared_ptr<TestSets> test_sets = {});
  /// Times a few training steps without saving anything.
  DryRun dry_run();
  /// Returns the run's validation scores. Call it, like `times`, on rank 0 after `run`.
  RunScores scores() const;
  StepTimes times() const;

 private:
  class Loop;
  std::unique_ptr<RunSession> session_;  ///< null with the internal constructor
  std::unique_ptr<Loop> loop_;
};

}  // namespace oasis::train
