#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/philox.h"
#include "flow/flow_estimator.h"
#include "losses/lpips.h"
#include "oasis/train/loss_term.h"
#include "train/models/discriminator.h"
#include "train/models/trainable_model.h"
#include "train/train_config.h"

namespace oasis::train {

/// The value of each term, unweighted and detached, on the device: reading it waits for the device.
using LossParts = std::vector<std::pair<std::string, at::Tensor>>;

class PerceptualTerms;

/// L = L_latent + L_per + lambda L_warp (eq. 11) with the terms that a configuration switches on.
/// Each is a `LossTerm` that holds its helpers: flow and LPIPS, which are frozen, and the
/// discriminator, which learns.
class TrainingLoss {
 public:
  /// Loads the helpers' weights. `oasis::Error` names what is missing. `custom` terms follow.
  TrainingLoss(const LossConfig& config, c10::Device device, c10::ScalarType precision,
               const LossTerms& custom = {});

  /// With helpers that are ready; one that is not given is off.
  TrainingLoss(const LossConfig& config, std::unique_ptr<flow::FlowEstimator> flow,
               std::unique_ptr<losses::Lpips> lpips);

  /// Whether the features that LPIPS needs for its backward pass are computed again there, a few
  /// frames at a time, instead of being kept. Off at first.
  void set_recompute(bool on);

  /// Random words for each sample of the next batch, for `sample_for_lpips`.
  void set_lpips_draws(std::vector<PhiloxCounter> draws);

  /// For `LossInputs::step` and `LossInputs::updates_model`. With `critic_only`, the only built-in
  /// value is the discriminator's.
  void set_step(std::int64_t step, bool updates_model, bool critic_only = false);

  /// Returns the names of the values that custom terms have given since the last call.
  std::set<std::string> take_custom_names() { return std::exchange(custom_names_, {}); }

  /// Sets `LossInputs::velocity`.
  void set_velocity(Velocity velocity) { velocity_ = std::move(velocity); }

  /// What learns with the model, by the same scalar and apart from it, such as the discriminator.
  AdamW::Parameters trained() const;

  /// hq `[B, 3, T, H, W]`, z_target the latent of hq or undefined. The scalar to differentiate, and
  /// its parts. `shifts`: where LPIPS and the discriminator begin to look. `more` terms come last.
  std::pair<at::Tensor, LossParts> forward(const TrainableModel::Output& output,
                                           const at::Tensor& hq, const at::Tensor& z_target,
                                           const Shifts& shifts = {}, const at::Tensor& lq = {},
                                           const LossTerms& more = {},
                                           const at::Tensor& lq_latent = {}) const;

 private:
  void add_builtin_terms(const LossConfig& config, std::unique_ptr<flow::FlowEstimator> flow);

  LossTerms terms_;  ///< the built-in ones
  LossTerms custom_;
  mutable std::set<std::string> custom_names_;
  std::shared_ptr<PerceptualTerms> perceptual_;  ///< also in `terms_`; null without its helpers
  std::int64_t step_ = 0;
  bool updates_model_ = true;
  bool critic_only_ = false;
  Velocity velocity_;
};

}  // namespace oasis::train
