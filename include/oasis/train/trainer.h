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
struct StoredRun;
struct TrainConfig;
struct ValidationResult;

/// The argument of the callback `Extensions::on_step`.
struct StepInfo {
  std::int64_t step = 0;  ///< optimizer steps so far, this one included
  int rank = 0;           ///< the rank of this process
  /// The step's values in `log.csv`, the same on all ranks: "loss", "loss/NAME", "rate" and others.
  /// Every `train.validate_every` steps and at the last one, they include the scores
  /// "validation/METRIC" and "evaluation/SET/METRIC". A step of the critic alone has no "loss".
  /// If a signal interrupts the scoring, the callback is called when the run is resumed.
  const std::map<std::string, double>& values;
  /// The model after this step's update. The next step overwrites any changes that the callback
  /// makes to its weights.
  TrainableModel& model;
  /// Set it to true, on any rank, to end the run after this step. The run then validates, saves a
  /// checkpoint and writes the model. If it is resumed later, it continues to `train.steps`.
  bool stop = false;
  oasis::model::Adapter* adapter = nullptr;  ///< see `LossInputs::adapter`
  /// What rank 0 puts here is added to this step's `log.csv` and TensorBoard. The run fails if a
  /// name is one of the trainer's own, such as "loss/NAME", or has a comma, quote or line break.
  std::map<std::string, double> to_log = {};
};

/// Custom parts of a training run. Each is optional, and every rank must supply the same ones.
///
/// With a custom model or losses, random initialisation and dropout do not depend on the rank or on
/// resuming, because the trainer seeds LibTorch's default generator. It uses the run's `seed`
/// before calling `configure`, `model` or `losses`, and `seed` and the sample's number before each
/// micro-batch.
///
/// If the configuration has a section `evaluation`, each rank upscales its share of the whole test
/// clips between steps, in chunks and tiles as inference does. It uses the very model or adapter
/// instance being trained, in evaluation mode and without gradients, with the EMA weights if the
/// run keeps them. Your code must therefore accept other clip sizes than the training crop (see
/// `TrainableModel::inference_rules`). The trained weights, registered buffers and the default
/// generators are restored afterwards, but any other state that your code changes is not.
struct Extensions {
  /// Builds a custom model to train in place of an OASIS model. It receives the rank's device and
  /// the configuration's `precision`. With a custom model, `loss.latent` is off by default, and
  /// OASIS-only keys such as `head_map` are not allowed.
  ///
  /// The trainer may call it again after training, to check that the saved state loads into a new
  /// instance. Losses and `on_step` can rely on the latest instance being the one in training.
  std::function<std::unique_ptr<TrainableModel>(c10::Device, c10::ScalarType)> model = {};
  /// Creates loss terms to add to the built-in losses. The configuration may then turn all built-in
  /// losses off.
  std::function<LossTerms(c10::Device)> losses = {};
  /// Supplies the training samples, in place of the configuration's `data.train`. If a sample
  /// has no `lq`, the configuration's `degradation` makes it from `hq`. A wrong shape or range is
  /// an error that names the sample's `origin`.
  std::shared_ptr<const data::SampleSource> samples = {};
  /// Called on every rank after each optimizer step and its validation, without gradients. A dry
  /// run never calls it.
  std::function<void(StepInfo&)> on_step = {};
  /// Reads your own settings from the configuration's section `custom:`, and returns what the
  /// custom losses need. A key of that section that the function does not read is an error. It must
  /// not keep a reference to its argument.
  ///
  /// Each training process calls it once, before using the other extensions; so does
  /// `oasis-train --plan`, and with `samples` also `--preview` and `--degrade-to`. Resuming a
  /// finished run of a custom model may call it again, with the checkpoint's settings.
  std::function<ExtensionNeeds(const CustomSettings&)> configure = {};
};

/// The state of a run when it ended.
struct TrainingResult {
  std::int64_t step = 0;
  std::int64_t skipped = 0;  ///< steps skipped because the gradient was not finite
  int signal = 0;            ///< SIGINT or SIGTERM if one ended the run; the state was saved
  double last_loss = 0;      ///< the latest "loss" in `log.csv`; 0 if this call took no step
};

/// Trains a model with AdamW, and validates, saves checkpoints and logs (docs/runs.md). Samples
/// come in a fixed order, and gradients are averaged over micro-batches and ranks. With the same
/// configuration and thread count, a run on the CPU is bit-identical no matter where it was
/// interrupted and resumed.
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

  /// Restores the output folder's newest usable training checkpoint (docs/restarts.md); returns
  /// false if there is none. Throws `oasis::Error` if the checkpoint's parameters differ from the
  /// model's in name, shape or order, or if steps remain and all of the run's custom losses are
  /// gone. If only the set of `Extensions` or the losses' names have changed, it warns and resumes.
  bool resume();

  /// Trains to the last step and writes the model to `<output>/model`. If a resumed run has already
  /// reached that step and written its model, the model is left unchanged. Call this function only
  /// once. Throws `oasis::Error` if the output folder has checkpoints and `resume` was not called,
  /// if the run diverges, or if the model cannot be written. Exceptions thrown by the extensions
  /// reach the caller.
  TrainingResult run();

  // Internal: for the library itself; may change.

  /// Builds a trainer from a parsed configuration, and loads the model and the networks that the
  /// losses need. `validation` may be empty. The samples come from `source`, and
  /// `extensions.samples` is ignored.
  Trainer(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
          c10::Device device, std::shared_ptr<Comm> comm,
          std::function<ValidationResult(TrainableModel&, std::int64_t)> validation,
          const Extensions& extensions = {}, std::shared_ptr<TestSets> test_sets = {});
  /// The same for a caller that has already read the output folder into `stored`.
  Trainer(const StoredRun& stored, TrainConfig config,
          std::shared_ptr<const data::SampleSource> source, c10::Device device,
          std::shared_ptr<Comm> comm,
          std::function<ValidationResult(TrainableModel&, std::int64_t)> validation,
          const Extensions& extensions, std::shared_ptr<TestSets> test_sets);
  /// Times a few training steps without saving anything.
  DryRun dry_run();
  /// Return the validation scores and step times. Call both on rank 0, after `run`.
  RunScores scores() const;
  StepTimes times() const;

 private:
  class Loop;
  std::unique_ptr<RunSession> session_;  ///< null if built from a `TrainConfig`
  std::unique_ptr<Loop> loop_;
};

}  // namespace oasis::train
