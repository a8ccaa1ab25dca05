#include "train/loop/step_values.h"

#include <ATen/ATen.h>

#include <bit>
#include <cstdint>
#include <sstream>

#include "model/bicubic_x4.h"
#include "train/sharpness.h"

namespace oasis::train {
namespace {

void add_gains_of(DeviceValues& values, const at::Tensor& video, const at::Tensor& lq,
                  const at::Tensor& hq) {
  const auto error = [&hq](const at::Tensor& frames) {
    return (frames.to(at::kFloat) - hq).square().mean({1, 2, 3, 4}).clamp_min(1e-10);
  };
  const at::Tensor bicubic_error = error(model::bicubic_upscale(lq, hq.size(-1) / lq.size(-1)));
  const at::Tensor gains = 10 * at::log10(bicubic_error / error(video));
  for (std::int64_t i = 0; i < hq.size(0); ++i) {
    const at::Tensor weight = detail_weights(hq[i]).mean();
    add_value(values, kWeightedGain, weight * gains[i]);
    add_value(values, kGainWeight, weight);
  }
}

}  // namespace

void add_value(DeviceValues& values, const std::string& name, const at::Tensor& value) {
  at::Tensor& sum = values[name];
  sum = sum.defined() ? sum + value : value;
}

void add_gains(DeviceValues& values, const ModelInTraining& trained, const StepPrediction& pass,
               const MicroBatch& batch, bool may_decode) {
  if (trained.gain == GainSource::none) return;
  const at::NoGradGuard no_grad;
  const auto& [latent, video] = pass.output;
  if (video.defined()) {
    add_gains_of(values, video, pass.lq, pass.targets.front().frames);
  } else if (may_decode && trained.gain == GainSource::frames_or_decoded_latent) {
    add_gains_of(values, trained.model->decode_latent(latent, batch.lq), batch.lq, batch.hq);
  }
}

LogRow broadcast_row(const LogRow& row, Comm& comm) {
  // Values travel as their bits, which keeps them exact in any locale.
  std::string text;
  for (const auto& [name, value] : row) {
    text += name + '\0' + std::to_string(std::bit_cast<std::uint64_t>(value)) + '\0';
  }
  std::istringstream received(comm.all_gather_text(text).front());
  LogRow shared;
  std::string name, bits;
  while (std::getline(received, name, '\0') && std::getline(received, bits, '\0')) {
    shared[name] = std::bit_cast<double>(std::stoull(bits));
  }
  return shared;
}

}  // namespace oasis::train
