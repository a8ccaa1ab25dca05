#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oasis/train/trainer.h"
#include "train/loop/adapter_record.h"
#include "train/loop/loss_term_check.h"
#include "train/loop/result_check.h"
#include "train/loop/step_values.h"
#include "train/models/trainable_model.h"
#include "train/training_loss.h"
#include "train/training_plan.h"

namespace oasis::train {

/// Holds the model and its losses, and computes the gradients for a batch of samples.
class Objective {
 public:
  /// Builds the model and its losses. `plan` is the result of `RunKind::plan_step`.
  /// Set `warns` on one rank only, which then checks the user's code for mistakes.
  Objective(const TrainConfig& config, c10::Device device, const Extensions& extensions,
            const std::optional<TrainingPlan>& plan, bool warns = false, const StoredRun& run = {});

  TrainableModel& model() const { return *trained_.model; }
  oasis::model::Adapter* adapter() const { return trained_.adapter; }
  const std::string& bases() const { return trained_.bases; }
  ResultCheck& result_check() { return result_check_; }
  AdapterRecord& adapter_record() { return adapter_record_; }
  const MakeUpscaler& make_upscaler() const { return trained_.make_upscaler; }
  const UpscalerFrom& upscaler_from() const { return trained_.upscaler_from; }
  /// If `on`, rounds the model's weights to the dtype in which they are saved. Otherwise restores
  /// the frozen weights, and leaves the trained ones for the optimizer to restore.
  void round_as_stored(bool on) const { trained_.round_as_stored(on); }
  /// Returns the initial weights at full precision, for the optimizer's master copy. Call it only
  /// once, since it may move them out of this object.
  checkpoint::StateDict take_unrounded() {
    return trained_.start.empty() ? model().unrounded() : std::move(trained_.start);
  }
  /// The trained parameters: the model's, then those of the losses.
  const AdamW::Parameters& parameters() const { return parameters_; }
  const LossTerms& custom_terms() const { return loss_.custom_terms(); }
  /// Gives the custom losses of every rank the weights and buffers of rank 0. All ranks must call
  /// this.
  void share_losses(Comm& comm) const;

  /// Runs the forward and backward pass of one micro-batch, which is `fraction` of this rank's
  /// batch. Adds its losses and its PSNR gain over bicubic to `values`. If no loss decodes frames,
  /// the gain is measured only if `with_gain` is true.
  void backward(const std::vector<data::TrainingSample>& samples, std::int64_t step,
                double fraction, bool with_gain, DeviceValues& values);
  /// Returns the names of the custom loss values that have been computed since the last call.
  std::set<std::string> take_custom_names() { return loss_.take_custom_names(); }
  /// Call this after each `step` that updates the model, counted from 0. The first call reports
  /// what `LossTermCheck` found in the user's loss terms, and calls their `after_first_update`.
  void end_model_step(std::int64_t step);

 private:
  AdamW::Parameters find_parameters() const;
  /// Stacks `samples` into a micro-batch on the device. If a user's losses or adapter may draw
  /// from the default random generator, also seeds that generator from the first sample.
  MicroBatch make_batch(const std::vector<data::TrainingSample>& samples, std::int64_t step) const;
  StepPrediction predict(const MicroBatch& batch);

  const TrainConfig& config_;
  c10::Device device_;
  /// True until the first training pass has checked that the model's output depends on no tensor
  /// that requires a gradient but is not a registered parameter.
  bool checks_graph_;
  bool has_updated_model_ = false;
  /// Checks the user's loss terms in the first step that updates the model, and is empty
  /// afterwards.
  std::optional<LossTermCheck> term_check_;
  TrainingLoss loss_;
  AdapterRecord adapter_record_;
  ResultCheck result_check_;
  ModelInTraining trained_;
  AdamW::Parameters parameters_ = find_parameters();
};

}  // namespace oasis::train
