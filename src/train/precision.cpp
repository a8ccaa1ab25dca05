#include "train/precision.h"

#include "core/precision.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::train {
namespace {

std::string native_precision(c10::Device device) {
  return precision_name(precision_from("", device));
}

}  // namespace

std::string training_precision(const TrainConfig& config, const StoredRun& run,
                               c10::Device device) {
  if (config.precision != "auto") return config.precision;
  return run.state ? run.state->precision : native_precision(device);
}

void describe_precision(const TrainConfig& config, const std::string& precision,
                        c10::Device device) {
  if (config.precision == "auto") log::info("precision: {}", precision);
  if (precision != "bf16" || native_precision(device) == "bf16") return;
  log::warn(
      "this {} has no bf16 instructions, so bf16 is emulated and several times slower; {}use --set "
      "precision=fp32",
      device.is_cpu() ? "CPU" : "GPU", device.is_cpu() ? "" : "if the run fits, ");
}

}  // namespace oasis::train
