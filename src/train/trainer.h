#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/progress.h"
#include "data/sample_loader.h"
#include "oasis/train/trainer.h"
#include "train/distiller.h"
#include "train/distributed/gradient_buckets.h"
#include "train/loader_plan.h"
#include "train/models/trainable_model.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/run_health.h"
#include "train/run/training_log.h"
#include "train/training_loss.h"
#include "train/training_plan.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

/// What a validation found: the score that decides the best model (higher is better), and the
/// numbers for the log.
struct ValidationResult {
  double score = 0;
  LogRow row;
};

/// Upscales held-out clips, writes pictures, gives numbers. `model` has the moving average of the
/// weights, if one is kept: what `oasis-infer` takes. Called on rank 0 without gradients; `step`
/// names the pictures.
using Validation = std::function<ValidationResult(TrainableModel& model, std::int64_t step)>;

/// What a run will need, from a few measured steps.
struct DryRun {
  std::int64_t trained = 0;  ///< parameters
  std::int64_t frozen = 0;
  double step_seconds = 0;
  double total_seconds = 0;
  std::int64_t peak_bytes = 0;  ///< of the process (CPU) or the device
};

/// The most memory so far, in bytes: of the device, or on the CPU of the process.
std::int64_t peak_memory(c10::Device device);

/// The training loop behind `Trainer`.
class Trainer::Loop {
 public:
  /// Loads model and helpers. `validation` may be empty.
  Loop(TrainConfig config, std::shared_ptr<const data::SampleSource> source, c10::Device device,
       std::shared_ptr<Comm> comm, Validation validation, const Extensions& extensions);

  /// Goes on from the newest good checkpoint of the output folder
  /// (`CheckpointFolder::load_newest`); false if there is none. `oasis::Error` if it belongs to
  /// another model.
  bool resume();

  /// Trains to the last step, or until SIGINT or SIGTERM; both save. SIGUSR1 saves and goes on. The
  /// finished model lies in `<output>/model` in the end. Nothing is saved while steps have no
  /// finite gradient: whatever is due waits for one that has. `oasis::Error` if the run diverges,
  /// or if what it must leave at its end cannot be written; a checkpoint on the way may fail.
  TrainingResult run();

  /// Three steps without saving anything.
  DryRun dry_run();

 private:
  /// Values by name, on the device: sums over micro-batches.
  using DeviceValues = std::map<std::string, at::Tensor>;

  std::int64_t local_batch() const { return config_.global_batch / comm_->world(); }
  bool leads() const { return comm_->rank() == 0; }
  void start_loader();
  AdamW make_optimizer() const;
  /// What only OASIS has: a decoder that may see the LQ frames, a teacher, recomputation.
  void prepare_oasis(const TrainingPlan& plan);

  // A step (trainer_step.cpp).
  /// `with_gain`: whether a latent-only step decodes a micro-batch to measure `gain_db`.
  LogRow train_step(bool with_gain);
  /// Whether the next step must measure `gain_db`, even if it is latent-only.
  bool gain_is_due() const;
  /// The mean over the step's samples and the ranks, as `AdamW::step` takes it.
  at::Tensor mean_gradient(DeviceValues& values, bool with_gain);
  /// `gain_weight`: this micro-batch's weight in `gain_db` of a latent-only step; 0 skips decoding.
  void accumulate(DeviceValues& values, std::int64_t micro_batches, double gain_weight);
  /// `samples`: their numbers in the run. `latent` receives the restored latent, if there is one.
  std::pair<at::Tensor, LossParts> forward_loss(const at::Tensor& lq, const at::Tensor& hq,
                                                const std::vector<std::uint64_t>& samples,
                                                at::Tensor& latent);
  /// The means over the ranks; also whether any rank was asked to stop or to save.
  LogRow share_among_ranks(const DeviceValues& values);
  /// Runs the per-step callback; whether it asked to stop on any rank.
  bool call_on_step(const LogRow& row);
  /// Writes the log and the progress line.
  void report(const LogRow& row, double step_seconds);

  /// Whether it could be written, on all ranks.
  bool save();
  /// Logs the scores of the start model as step 0. They do not count for `best/`.
  void validate_start();
  void validate();
  void watch_for_blur();
  /// Whether the validation just logged is the first with other clips or settings. Only for rank 0.
  bool validation_has_changed();
  /// Moves `best/` aside if its score no longer counts. Returns false on all ranks if that fails.
  bool keep_earlier_best();
  bool write_model(const std::filesystem::path& folder);
  void report_disk_use() const;
  /// Notes which checkpoints have proved good; ends a run that has diverged.
  void judge_health();
  /// After last steps that were skipped: makes gradients, without learning, until one is finite.
  void wait_for_finite_gradient();
  [[noreturn]] void end_diverged() const;

  TrainConfig config_;
  std::shared_ptr<const data::SampleSource> source_;
  c10::Device device_;
  std::shared_ptr<Comm> comm_;
  Validation validation_;
  std::function<void(StepInfo&)> on_step_;
  /// For OASIS, before anything is loaded. Other models are planned from their parameters.
  std::optional<TrainingPlan> oasis_plan_;
  TrainingLoss loss_;
  std::unique_ptr<TrainableModel> model_;
  ForwardPass forward_ = forward_pass_of(*model_, config_);
  AdamW::Parameters learning_;            ///< the model's, then those of `loss_`
  std::unique_ptr<Distiller> distiller_;  ///< none: the decoder learns in the whole model
  AdamW optimizer_;
  GradientBuckets gradients_;
  PartGradients part_gradients_;
  CheckpointFolder checkpoints_;
  TrainingState state_;
  std::unique_ptr<data::SampleLoader> loader_;
  std::unique_ptr<TrainingLog> log_;    ///< of rank 0
  std::unique_ptr<Progress> progress_;  ///< of rank 0
  RunHealth health_;
  std::int64_t begun_ = 0;             ///< the step that this process went on from
  std::deque<std::int64_t> unproved_;  ///< checkpoints that have not proved good yet
  bool warned_astray_ = false;
  bool warned_of_blur_ = false;
  bool has_validated_ = false;  ///< in this process
  int signal_raised_ = 0;    ///< on any rank, by the end of the last step
  bool save_asked_ = false;  ///< likewise
  double waited_before_ = 0;
  double waited_ = 0;  ///< seconds that the last step waited for data, as the mean over the ranks
  LoaderWatch loader_watch_;
};

}  // namespace oasis::train
