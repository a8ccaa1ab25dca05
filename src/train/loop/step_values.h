#pragma once

#include <ATen/core/Tensor.h>

#include <map>
#include <string>

#include "train/models/trainable_model.h"

namespace oasis::train {

/// Values to log, by name. They are summed over micro-batches on the device.
using DeviceValues = std::map<std::string, at::Tensor>;

/// Keys of two sums in `DeviceValues`: of each sample's PSNR gain times its weight, and of the
/// weights. Their quotient is logged as `gain_db`.
constexpr const char* kWeightedGain = "weighted_gain";
constexpr const char* kGainWeight = "gain_weight";

void add_value(DeviceValues& values, const std::string& name, const at::Tensor& value);

/// Adds each sample's PSNR gain over bicubic upscaling to `values`, weighted by the sample's amount
/// of detail as in validation. If `pass` has only a latent and no frames, the latent is decoded if
/// `may_decode` is true; otherwise nothing is added.
void add_gains(DeviceValues& values, const ModelInTraining& trained, const StepPrediction& pass,
               const MicroBatch& batch, bool may_decode);

}  // namespace oasis::train
