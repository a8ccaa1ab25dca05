#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "flow/flow_estimator.h"
#include "losses/lpips.h"
#include "oasis/metrics/dists.h"
#include "oasis/train/loss_term.h"
#include "train/models/discriminator.h"
#include "train/models/trainable_model.h"
#include "train/train_config.h"

namespace oasis::train {

/// The value of each term, unweighted and detached, on the device: reading it waits for the device.
using LossParts = std::vector<std::pair<std::string, at::Tensor>>;

/// L = L_latent + L_per + lambda L_warp (eq. 11) with the terms that a configuration switches on.
/// It holds their helpers: the frozen flow, LPIPS and DISTS, and the discriminator, which learns.
class TrainingLoss {
 public:
  /// Loads the helpers' weights. `oasis::Error` names what is missing. `custom` terms follow.
  TrainingLoss(const LossConfig& config, c10::Device device, c10::ScalarType precision,
               LossTerms custom = {});

  /// With helpers that are ready; one that is not given is off.
  TrainingLoss(LossConfig config, std::unique_ptr<flow::FlowEstimator> flow,
               std::unique_ptr<losses::Lpips> lpips);

  /// Whether the features that LPIPS and DISTS need for the backward pass are computed again there,
  /// a few frames at a time, instead of being kept. Off at first.
  void set_recompute(bool on) { recompute_ = on; }

  const LossTerms& custom_terms() const { return custom_; }

  /// Returns the names of the values that custom terms have given since the last call.
  std::set<std::string> take_custom_names() { return std::exchange(custom_names_, {}); }

  /// Sets `LossInputs::velocity`.
  void set_velocity(Velocity velocity) { velocity_ = std::move(velocity); }
  /// Sets `LossInputs::adapter`.
  void set_adapter(model::Adapter* adapter) { adapter_ = adapter; }

  /// What learns with the model, by the same scalar and apart from it, such as the discriminator.
  AdamW::Parameters trained() const;

  /// Returns the scalar to differentiate, which is the weighted sum over the targets, and its
  /// parts. The values of the custom terms, with their graphs, are appended to `custom`. It leaves
  /// out the terms that follow the backward pass (`ModuleTerm::follows_backward`).
  std::pair<at::Tensor, LossParts> forward(const StepPrediction& pass, const MicroBatch& batch = {},
                                           std::vector<LossValue>* custom = nullptr) const;
  /// The same for one `term` that follows the backward pass. Its parts are appended to `parts`.
  at::Tensor forward_of(const LossTerm& term, const StepPrediction& pass, const MicroBatch& batch,
                        LossParts& parts, std::vector<LossValue>* custom) const;

 private:
  using ValuesOf = std::function<std::vector<LossValue>(const LossInputs&)>;

  at::Tensor sum_over_targets(const ValuesOf& values_of, const StepPrediction& pass,
                              const MicroBatch& batch, LossParts& parts) const;
  std::vector<LossValue> recorded_values(const LossTerm& term, const LossInputs& in,
                                         std::vector<LossValue>* custom) const;
  std::vector<LossValue> builtin_values(const LossInputs& in, const MicroBatch& batch) const;
  /// The built-in values, then the custom ones, then those of `more`.
  std::vector<LossValue> all_values(const LossInputs& in, const MicroBatch& batch,
                                    const LossTerms& more, std::vector<LossValue>* custom) const;
  /// The mean distance that `network`, LPIPS or DISTS, finds between the sampled frames.
  template <typename Network>
  at::Tensor perceptual_value(const Network& network, const at::Tensor& video, const at::Tensor& hq,
                              const MicroBatch& batch) const;

  LossConfig config_;
  std::unique_ptr<flow::FlowEstimator> flow_;
  std::unique_ptr<losses::Lpips> lpips_;
  std::unique_ptr<metrics::Dists> dists_;
  std::optional<Discriminator> discriminator_;
  LossTerms custom_;
  mutable std::set<std::string> custom_names_;
  bool recompute_ = false;
  Velocity velocity_;
  model::Adapter* adapter_ = nullptr;
};

}  // namespace oasis::train
