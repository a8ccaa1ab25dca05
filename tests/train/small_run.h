#pragma once

#include <fstream>

#include "losses/lpips.h"
#include "model/parameters.h"
#include "tiny_training.h"
#include "train/kinds/oasis.h"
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

/// Returns the kind of run that these `--set` arguments select. Writes `folder`/kind.yaml.
inline std::shared_ptr<RunKind> kind_with(const std::filesystem::path& folder,
                                          const std::vector<std::string>& settings) {
  std::ofstream(folder / "kind.yaml") << "output: run\nloss: {lpips: off, warp: off}\n";
  return read_train_keys(folder / "kind.yaml", settings, {.samples = true}).kind;
}

/// The settings of a run of OASIS. Copies of `config` share them.
inline OasisSettings& oasis_settings(const TrainConfig& config) {
  return dynamic_cast<OasisRun&>(*config.kind).settings;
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
