#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oasis/train/trainer.h"
#include "train/loop/loss_term_check.h"
#include "train/loop/result_check.h"
#include "train/loop/step_values.h"
#include "train/models/trainable_model.h"
#include "train/training_loss.h"
#include "train/training_plan.h"

namespace oasis::train {

/// The model and its losses: turns samples into gradients.
class Objective {
 public:
  /// `plan` is given for OASIS, whose memory is planned before it is loaded. `warns` is true on the
  /// rank that reports.
  Objective(const TrainConfig& config, c10::Device device, const Extensions& extensions,
            const std::optional<TrainingPlan>& plan, bool warns = false);

  TrainableModel& model() const { return *trained_.model; }
  const std::string& bases() const { return trained_.bases; }
  ResultCheck& result_check() { return result_check_; }
  const MakeUpscaler& make_upscaler() const { return trained_.make_upscaler; }
  /// See `ModelInTraining::round_as_stored`.
  void round_as_stored(bool on) const { trained_.round_as_stored(on); }
  /// Returns the initial values of the optimizer's master weights. Call it once.
  checkpoint::StateDict take_unrounded() {
    return trained_.start.empty() ? model().unrounded() : std::move(trained_.start);
  }
  /// The trained parameters: the model's, then those of the losses.
  AdamW::Parameters parameters() const;

  /// Runs the forward and backward pass of a micro-batch that is `fraction` of this rank's batch.
  /// `with_gain` measures the gain even if the losses need no frames.
  void backward(const std::vector<data::TrainingSample>& samples, std::int64_t step,
                double fraction, bool with_gain, DeviceValues& values);
  /// Returns the names of the values that custom losses have given since the last call.
  std::set<std::string> take_custom_names() { return loss_.take_custom_names(); }
  /// Call it after each step that updates the model. The first call warns of faulty custom losses.
  void end_model_step();

 private:
  /// Also seeds the default generator, if the run draws from it.
  MicroBatch make_batch(const std::vector<data::TrainingSample>& samples, std::int64_t step) const;
  StepPrediction predict(const MicroBatch& batch);

  const TrainConfig& config_;
  c10::Device device_;
  bool has_callback_;  ///< a callback gets all values, also in the steps of the critic alone
  bool checks_graph_;  ///< until the first pass that updates the model
  std::optional<LossTermCheck> term_check_;  ///< until the end of that pass's step
  TrainingLoss loss_;
  ResultCheck result_check_;
  ModelInTraining trained_;
};

}  // namespace oasis::train
