#pragma once

#include <set>

#include "data/sample_loader.h"
#include "train/distributed/gradient_buckets.h"
#include "train/loop/buffer_snapshot.h"
#include "train/loop/composition_check.h"
#include "train/loop/loss_buffers.h"
#include "train/loop/objective.h"
#include "train/run/training_log.h"

namespace oasis::train {

/// The outcome of a step. All but `seconds` and `memory` are the same on every rank.
struct StepResult {
  LogRow row;
  /// The PSNR gain over bicubic upscaling. Empty if it was not measured, or if the samples had too
  /// little detail to judge it.
  std::optional<double> gain_db;
  bool finite = true;         ///< false if the update was skipped
  bool updates_model = true;  ///< false if the step trained only the critic
  bool moved_model = false;   ///< whether the model was updated with a learning rate above 0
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
            c10::Device device, std::shared_ptr<Comm> comm, const Extensions& extensions,
            const StoredRun& run = {});

  TrainableModel& model() const { return objective_.model(); }
  oasis::model::Adapter* adapter() const { return objective_.adapter(); }
  const MakeUpscaler& make_upscaler() const { return objective_.make_upscaler(); }
  c10::Device device() const { return device_; }
  AdamW& optimizer() { return optimizer_; }
  CompositionCheck& composition() { return composition_; }
  const LossBuffers& loss_buffers() const { return loss_buffers_; }
  /// A copy in RAM of all buffers, and of an adapter's frozen parameters; undefined without any.
  at::Tensor buffer_bytes() const;
  ResultCheck& result_check() { return objective_.result_check(); }
  /// The peak memory of the device so far, or on the CPU that of the process, in bytes.
  std::int64_t peak_memory() const;

  /// Returns this rank's part of a checkpoint: its shard of the optimizer state, and on rank 0 also
  /// the buffers of the model and the losses.
  checkpoint::StateDict shard() const;
  void restore(const TrainingState& saved);
  /// Describes how the adapter's code differs from that which saved the restored checkpoint, or
  /// returns "". All ranks must call this.
  std::string find_adapter_edit(const TrainingState& saved) {
    return comm_->all_gather_text(objective_.adapter_record().resume_from(saved, model())).front();
  }
  /// Call this on all ranks before the model is saved; see `AdapterRecord::update`.
  std::map<std::string, std::string> summarise_adapter() {
    return objective_.adapter_record().update(model(), optimizer_);
  }

  /// `use_result_weights` gives the model the weights that a model saved at this step would have:
  /// the EMA if there is one, rounded to the stored precision. `use_training_weights` switches
  /// back. All ranks must call both functions.
  void use_result_weights();
  void use_training_weights();
  /// Returns a factory of upscalers that behave like the model saved at this step. All ranks must
  /// call this. Use the factory only between `use_result_weights` and `use_training_weights`.
  MakeUpscaler result_upscaler();

  /// Starts to prefetch the samples that follow `steps_done` steps.
  void start_loader(std::int64_t steps_done);
  bool can_repeat() const { return source_->can_repeat(); }
  void stop_loader() { loader_.reset(); }

  /// Runs training step `steps_done + 1`. If no loss decodes frames, the first `decoded`
  /// micro-batches are still decoded, to measure their PSNR gain over bicubic. If any rank cannot
  /// load a sample, all ranks throw `SharedFailure` before the update.
  StepResult run(std::int64_t steps_done, std::int64_t decoded);
  /// Runs the next batch without updating any weights, and returns whether all gradients are
  /// finite.
  bool has_finite_gradient(std::int64_t steps_done);

 private:
  struct Passes {
    at::Tensor gradient;     ///< the mean over all samples of all ranks
    BufferSnapshot buffers;  ///< the buffers after this rank's forward passes
  };

  AdamW make_optimizer();
  /// Returns the buffers of the model and the losses that a step can change. An adapter's frozen
  /// parameters are stored as buffers too, but are left out here.
  nn::NamedTensors find_changing_buffers() const;
  /// Runs the forward and backward passes of all micro-batches in training mode. Afterwards the
  /// model is back in evaluation mode, and all buffers have their earlier values.
  Passes run_passes(std::int64_t steps_done, std::int64_t decoded, DeviceValues& values);
  /// Returns the indices of the adapter's and the custom losses' parameters that got no gradient in
  /// this step, on any rank.
  std::set<std::size_t> unused_parameters() const;
  /// Takes the `unused_parameters` of a step that updates the model. After as many steps as
  /// `PartGradients` waits, warns of those parameters of the adapter that were unused in all.
  void watch_adapter(const std::set<std::size_t>& unused);
  bool has_user_code() const;  ///< whether the run has an adapter or custom losses
  StepResult reduce_over_ranks(const DeviceValues& values, double waited) const;

  const TrainConfig& config_;
  std::shared_ptr<const data::SampleSource> source_;
  c10::Device device_;
  std::shared_ptr<Comm> comm_;
  /// The memory plan, if the kind of run chooses it before the model is loaded.
  std::optional<TrainingPlan> early_plan_;
  Objective objective_;
  AdamW::Parameters parameters_ = objective_.parameters();
  LossBuffers loss_buffers_{objective_.custom_terms()};
  nn::NamedTensors changing_buffers_ = find_changing_buffers();
  AdamW optimizer_ = make_optimizer();
  GradientBuckets gradients_{parameters_, comm_};
  PartGradients part_gradients_{parameters_};
  std::int64_t watched_steps_ = 0;
  std::set<std::size_t> never_used_;  ///< in those steps
  CompositionCheck composition_;
  std::unique_ptr<data::SampleLoader> loader_;
};

}  // namespace oasis::train
