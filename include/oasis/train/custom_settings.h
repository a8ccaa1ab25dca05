#pragma once

#include <cstdint>

#include "oasis/core/settings_reader.h"

namespace oasis::train {

/// The `custom:` section of a training configuration, which holds your program's own settings. It
/// includes the values inherited through `base:` and the overrides of `--set`.
class CustomSettings : public SettingsReader {};

/// The inputs and the memory that your custom losses need. The trainer estimates memory and disk
/// space before it creates the losses, so it relies on these figures. Sizes are per rank, and none
/// may be negative.
struct ExtensionNeeds {
  /// Whether a custom loss reads the decoded frames, `LossInputs::video`. If no loss needs them,
  /// training skips the decoder, and `StepInfo::values` may lack "gain_db" (the PSNR gain over
  /// bicubic).
  bool frames = true;
  /// The parameter count of all `LossTerm::trained` tensors. The memory and disk estimates add
  /// their float32 values, gradients and optimizer state.
  std::int64_t trained_parameters = 0;
  std::int64_t frozen_bytes = 0;      ///< other weights on the device, such as a teacher's
  std::int64_t activation_bytes = 0;  ///< the losses' peak memory for one micro-batch
  /// How many times the losses run the DiT (`LossInputs::velocity`) with gradients per micro-batch.
  /// The memory estimate adds the activations of these calls, so leave them out of
  /// `activation_bytes`.
  std::int64_t velocity_calls = 0;
  /// Set it if a custom loss reads `LossInputs::target_latent`. The trainer then computes that
  /// latent even if the built-in `loss.latent` is off.
  bool target_latent = false;
};

}  // namespace oasis::train
