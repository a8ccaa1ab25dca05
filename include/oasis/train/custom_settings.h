#pragma once

#include <cstdint>

#include "oasis/core/settings_reader.h"

namespace oasis::train {

/// The `custom:` section of a training configuration, after `base:` and `--set`.
class CustomSettings : public SettingsReader {};

/// What custom losses need. Memory and disk space are planned before the losses exist, so the plans
/// rely on these figures. Sizes are per rank, and none may be negative.
struct ExtensionNeeds {
  /// Whether a loss reads `LossInputs::video`. If no loss does, a step does not run the decoder,
  /// and `Extensions::on_step` may get no "gain_db".
  bool frames = true;
  /// The elements of all `LossTerm::trained` tensors. The plans add their float32 values, their
  /// gradients and their optimizer state.
  std::int64_t trained_parameters = 0;
  std::int64_t frozen_bytes = 0;      ///< other weights on the device, such as a teacher's
  std::int64_t activation_bytes = 0;  ///< the losses' peak memory for one micro-batch
  /// The calls of `LossInputs::velocity` with gradients in one micro-batch. The plan adds their
  /// activations, so `activation_bytes` leaves them out.
  std::int64_t velocity_calls = 0;
  /// Whether a loss reads `LossInputs::target_latent` even if `loss.latent` is off.
  bool target_latent = false;
};

}  // namespace oasis::train
