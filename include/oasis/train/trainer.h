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

/// What the per-step callback receives.
struct StepInfo {
  std::int64_t step = 0;  ///< optimizer steps so far, this one included
  int rank = 0;           ///< the rank of this process
  /// The step's row of `log.csv`, averaged over all ranks: "loss", "loss/NAME", "rate",
  /// "grad_norm" and others.
  const std::map<std::string, double>& values;
  /// The model with the updated weights. The next step overwrites any changes to them.
  TrainableModel& model;
  /// Set it, on any rank, to make this step the last: the run validates, saves a checkpoint and
  /// writes the model. A resumed run continues to `train.steps`.
  bool stop = false;
};

/// Custom parts of a training run. Each is optional, and every rank must supply the same ones.
///
/// With a custom model or custom losses, LibTorch's default generator is seeded from the run's
/// `seed` before each factory is called, and from `seed` and the sample's number before each
/// micro-batch. Random initialisation and dropout are thus the same on all ranks and after
/// resuming.
struct Extensions {
  /// Replaces OASIS. Receives the rank's device and the configuration's `precision`. The
  /// configuration must not have `start`, `head_map` or other keys of OASIS. `loss.latent` is off
  /// unless it is set. It may be called again, for a second instance that checks the stored state;
  /// whenever `losses` or `on_step` run, the latest instance is the one that is trained.
  std::function<std::unique_ptr<TrainableModel>(c10::Device, c10::ScalarType)> model = {};
  /// Creates loss terms in addition to the configured ones. The configured ones may then all be
  /// off.
  std::function<LossTerms(c10::Device)> losses = {};
  /// Replaces `data.train`.
  std::shared_ptr<const data::SampleSource> samples = {};
  /// Called on every rank after each optimizer step, with gradients disabled; not in a dry run.
  std::function<void(StepInfo&)> on_step = {};
  /// Reads the `custom:` section, in which a key that it does not read is an error. It is called
  /// once in each training process, before anything above is used, and also for `--plan`. If a
  /// resumed custom model has no step left, a second call may pass the checkpoint's values. Its
  /// argument is valid only during the call.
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
/// Under torchrun, Slurm or MPI, every process constructs a `Trainer` and makes the same calls. It
/// installs no signal handlers; `cli::train_main` does, and can also start the ranks.
class Trainer {
 public:
  /// `config`: a YAML file, or a bundled one such as "stage1.yaml" (docs/configuration.md).
  /// `overrides`: "a.b=c", as for `--set`. `device`: "cpu", "cuda" or "cuda:N"; empty: a GPU if
  /// there is one. Locks the output folder, loads model, losses and data, and routes the heads if
  /// the configuration asks for it. Throws `oasis::Error` that names what is wrong or missing.
  explicit Trainer(const std::filesystem::path& config,
                   const std::vector<std::string>& overrides = {}, const std::string& device = {},
                   const Extensions& extensions = {});

  Trainer(Trainer&& other) noexcept;
  ~Trainer();

  /// Restores the newest good checkpoint of the output folder; false if there is none. Throws
  /// `oasis::Error` if its parameters differ in name, shape or order. Other extensions, and other
  /// names of custom loss values, give a warning.
  bool resume();

  /// Trains to the last step and writes the model to `<output>/model`; if no step is left, a model
  /// of that step stays as it is. Call it once. Throws `oasis::Error` if the output folder has
  /// checkpoints and `resume` was not called, if the run diverges, or if the model cannot be
  /// written. Exceptions of the extensions pass through.
  TrainingResult run();

  // Internal: for the library itself; may change.

  /// Loads the model and helper networks. `validation` may be empty. Ignores `extensions.samples`.
  Trainer(TrainConfig config, std::shared_ptr<const data::SampleSource> source, c10::Device device,
          std::shared_ptr<Comm> comm,
          std::function<ValidationResult(TrainableModel&, std::int64_t)> validation,
          const Extensions& extensions = {}, std::shared_ptr<TestSets> test_sets = {});
  /// Times a few training steps without saving anything.
  DryRun dry_run();
  /// The validation scores and the speed after `run`, on rank 0.
  RunScores scores() const;
  StepTimes times() const;

 private:
  class Loop;
  std::unique_ptr<RunSession> session_;  ///< null with the internal constructor
  std::unique_ptr<Loop> loop_;
};

}  // namespace oasis::train
