#pragma once

#include "losses/lpips.h"
#include "model/parameters.h"
#include "tiny_training.h"
#include "train/loop/training_loop.h"

namespace oasis::train::testing {

/// Trains `folder`/start into `folder`/`output`, with one sample per step and only the pixel loss.
inline TrainConfig small_run(const std::filesystem::path& folder, const std::string& output,
                             std::int64_t steps) {
  TrainConfig config;
  config.output = folder / output;
  config.start = folder / "start";
  config.head_map = "all_global";
  config.steps = steps;
  config.global_batch = config.data.threads = 1;
  config.loss.latent = config.loss.warp = 0;
  return config;
}

/// A trainer of one process on the CPU.
inline Trainer cpu_trainer(const TrainConfig& config,
                           std::shared_ptr<const data::SampleSource> samples = small_waves(),
                           Validation validation = {}) {
  return {config, std::move(samples), c10::kCPU, std::make_shared<Comm>(), std::move(validation)};
}

/// Writes random weights of LPIPS-Alex to trunk.safetensors and linear.safetensors in `folder`.
inline void write_lpips(const std::filesystem::path& folder) {
  checkpoint::StateDict trunk, linear;
  for (const auto& [name, tensor] :
       model::initialised(losses::Lpips(losses::LpipsNet::alex).parameters(), 1)) {
    name.starts_with("lin") ? linear.emplace(name, tensor.abs()) : trunk.emplace(name, tensor);
  }
  checkpoint::write_safetensors(folder / "trunk.safetensors", trunk);
  checkpoint::write_safetensors(folder / "linear.safetensors", linear);
}

}  // namespace oasis::train::testing
