#pragma once

#include <ATen/core/Tensor.h>

#include <map>
#include <string>

#include "train/distributed/comm.h"
#include "train/models/trainable_model.h"
#include "train/run/training_log.h"

namespace oasis::train {

/// Values to log, by name. They are summed over micro-batches on the device.
using DeviceValues = std::map<std::string, at::Tensor>;

/// Keys in `DeviceValues` for the weighted mean of the samples' PSNR gain over bicubic: the sum of
/// weight * gain, and the sum of the weights. Their quotient is logged as `gain_db`.
constexpr const char* kWeightedGain = "weighted_gain";
constexpr const char* kGainWeight = "gain_weight";

void add_value(DeviceValues& values, const std::string& name, const at::Tensor& value);

/// Adds each sample's PSNR gain over bicubic to `values`, weighted by the sample's amount of
/// detail. If `pass` holds only a latent, decodes it if `may_decode` is true, and otherwise adds
/// nothing.
void add_gains(DeviceValues& values, const ModelInTraining& trained, const StepPrediction& pass,
               const MicroBatch& batch, bool may_decode);

/// Returns the `row` of rank 0. All ranks must call this.
LogRow broadcast_row(const LogRow& row, Comm& comm);

}  // namespace oasis::train
