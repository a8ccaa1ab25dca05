#pragma once

#include "data/sample_loader.h"
#include "train/distributed/gradient_buckets.h"
#include "train/loop/buffer_snapshot.h"
#include "train/loop/composition_check.h"
#include "train/loop/objective.h"
#include "train/run/training_log.h"

namespace oasis::train {

/// The outcome of a step. All but `seconds` and `memory` are the same on every rank.
struct StepResult {
  LogRow row;
  std::optional<double> gain_db;  ///< none if it was not measured, or if all samples were flat
  bool finite = true;             ///< false if the update was skipped
  bool updates_model = true;      ///< false in a step of the critic alone
  bool moved_model = false;       ///< whether the model was updated with a learning rate above 0
  double seconds = 0;
  double waited = 0;        ///< the seconds spent waiting for data
  std::int64_t memory = 0;  ///< bytes of VRAM, or of RAM on the CPU
  int signal = 0;           ///< SIGINT or SIGTERM, if any rank has received one
  bool save_requested = false;
};

/// One optimizer step: loads samples, averages their gradients over all ranks, and updates the
/// weights. It touches no file of the run.
class TrainStep {
 public:
  TrainStep(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
            c10::Device device, std::shared_ptr<Comm> comm, const Extensions& extensions);

  TrainableModel& model() const { return objective_.model(); }
  const MakeUpscaler& make_upscaler() const { return objective_.make_upscaler(); }
  c10::Device device() const { return device_; }
  AdamW& optimizer() { return optimizer_; }
  CompositionCheck& composition() { return composition_; }
  ResultCheck& result_check() { return objective_.result_check(); }
  /// The peak memory of the device so far, or on the CPU that of the process, in bytes.
  std::int64_t peak_memory() const;

  /// This rank's part of a checkpoint: its optimizer state, and on rank 0 the model's buffers.
  checkpoint::StateDict shard() const;
  void restore(const TrainingState& saved);

  /// Gives the model the weights that inference loads from a result of this step: the EMA if there
  /// is one, rounded to the stored precision. All ranks must call both functions.
  void use_result_weights();
  void use_training_weights();
  /// Returns a function with which rank 0 can run a result of this step, between those two calls.
  /// All ranks must call this.
  MakeUpscaler result_upscaler();

  /// Starts to prefetch the samples that follow `steps_done` steps.
  void start_loader(std::int64_t steps_done);
  bool can_repeat() const { return source_->can_repeat(); }
  void stop_loader() { loader_.reset(); }

  /// If the losses need no frames, the gain is measured on the first `decoded` micro-batches. If
  /// any rank cannot load a sample, all throw `DataFailure` before the weights or optimizer change.
  StepResult run(std::int64_t steps_done, std::int64_t decoded);
  /// Whether the next batch has a finite gradient, for both the model and the critic. The weights
  /// do not change.
  bool has_finite_gradient(std::int64_t steps_done);

 private:
  struct Passes {
    at::Tensor gradient;     ///< the mean over all samples of all ranks
    BufferSnapshot buffers;  ///< as the passes of this rank have updated them
  };

  AdamW make_optimizer();
  /// The stored buffers without an adapter's frozen parameters, which no step changes.
  nn::NamedTensors find_changing_buffers() const;
  /// Runs the micro-batches in training mode, and leaves the model as it was.
  Passes run_passes(std::int64_t steps_done, std::int64_t decoded, DeviceValues& values);
  StepResult reduce_over_ranks(const DeviceValues& values, double waited) const;

  const TrainConfig& config_;
  std::shared_ptr<const data::SampleSource> source_;
  c10::Device device_;
  std::shared_ptr<Comm> comm_;
  std::optional<TrainingPlan> oasis_plan_;  ///< other models are planned after they are loaded
  Objective objective_;
  AdamW::Parameters parameters_ = objective_.parameters();
  nn::NamedTensors changing_buffers_ = find_changing_buffers();
  AdamW optimizer_ = make_optimizer();
  GradientBuckets gradients_{parameters_, comm_};
  PartGradients part_gradients_{parameters_};
  CompositionCheck composition_;
  std::unique_ptr<data::SampleLoader> loader_;
};

}  // namespace oasis::train
