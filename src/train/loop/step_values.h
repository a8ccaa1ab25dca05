#pragma once

#include <ATen/core/Tensor.h>

#include <map>
#include <string>

#include "train/models/trainable_model.h"

namespace oasis::train {

/// Values to log, by name. They are summed over micro-batches on the device.
using DeviceValues = std::map<std::string, at::Tensor>;

/// The sums from which `gain_db` is computed: of the samples' weighted gains, and of their weights.
constexpr const char* kWeightedGain = "weighted_gain";
constexpr const char* kGainWeight = "gain_weight";

void add_value(DeviceValues& values, const std::string& name, const at::Tensor& value);

/// Adds each sample's PSNR over bicubic upscaling, weighted by its detail as in validation. A pass
/// without frames has a gain only with `may_decode`.
void add_gains(DeviceValues& values, const ModelInTraining& trained, const StepPrediction& pass,
               const MicroBatch& batch, bool may_decode);

}  // namespace oasis::train
