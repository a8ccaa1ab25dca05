#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <string>
#include <utility>

#include "train/adamw.h"
#include "train/train_config.h"

namespace oasis::model {
struct ModelDescription;
}

namespace oasis::train {

/// The memory that is available to a run, in bytes.
struct TrainingRoom {
  std::int64_t vram = 0;  ///< per GPU, excluding a reserve of 5%
  std::int64_t host = 0;  ///< the machine's available RAM; 0 if unknown
  int world = 1;          ///< the total number of ranks
  int local_ranks = 1;    ///< the number of ranks on this machine
  bool shared = false;    ///< whether `vram` and `host` are the same memory

  /// Returns the usable VRAM of a GPU with `total` bytes, of which `free` are unused.
  static std::int64_t usable_vram(std::int64_t free, std::int64_t total) {
    return free - total / 20;
  }
};

/// How a run saves VRAM. Every plan computes the same weights.
struct TrainingPlan {
  Recompute recompute = Recompute::off;  ///< never `automatic`
  /// Whether the optimizer state is kept in host RAM (`StatePlacement::offload`).
  bool offload = false;
  std::int64_t vram = 0;  ///< bytes per GPU, including the allocator's cache
  std::int64_t host = 0;  ///< bytes of RAM per machine, while a model is saved
  /// The part of `host` that never refuses a run: the loader's working memory, which is a rough
  /// estimate, and an automatic prefetch, which shrinks to fit.
  std::int64_t loader = 0;

  /// The bytes that count against `budget.vram`, and those that count against `budget.host`.
  std::int64_t of_vram(const TrainingRoom& budget) const {
    return vram + (budget.shared ? host - loader : 0);
  }
  std::int64_t of_host(const TrainingRoom& budget) const {
    return host + (budget.shared ? vram : 0);
  }

  /// Separate host RAM is checked only for plans that offload. The other plans need it briefly, and
  /// can swap.
  bool fits(const TrainingRoom& budget) const {
    return of_vram(budget) <= budget.vram &&
           (!offload || budget.host == 0 || host - loader <= budget.host);
  }
};

/// Returns the fastest plan for OASIS that `config` allows and that fits, or the plan with the
/// least VRAM if none fits.
TrainingPlan fastest_plan(const model::ModelDescription& about, const TrainConfig& config,
                          const TrainingRoom& budget);

/// Returns the plan for a model other than OASIS, which is already on the GPU. The size of its
/// activations is unknown, so the optimizer state is offloaded if it would take more than half of
/// the VRAM that is left for them, unless that is the host's RAM.
TrainingPlan fastest_plan(const AdamW::Parameters& trained, const TrainConfig& config,
                          const TrainingRoom& budget);

/// Returns alternative `--set` options with which an OASIS run would fit, or an empty string.
std::string settings_that_fit(const model::ModelDescription& about, const TrainConfig& config,
                              const TrainingRoom& budget);

/// Returns `fastest_plan` for the memory that is free now, before `config.start` is loaded. Rank 0
/// logs the plan. On the CPU, `automatic` means off. Throws `oasis::Error` (out_of_memory) if the
/// plan does not fit, unless the configuration fixes the whole plan. All ranks must call this.
TrainingPlan plan_training(const TrainConfig& config, c10::Device device, Comm& comm);

/// Like the overload above, but for a model other than OASIS, after that model is loaded.
TrainingPlan plan_training(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, Comm& comm);

/// Resolves `data.threads: auto` with this rank's CPUs and the RAM that the rest of the run leaves.
/// All ranks must call this, before `plan_training`.
void plan_loader(TrainConfig& config, c10::Device device, Comm& comm);

/// Estimates the bytes that a run of OASIS will hold between its steps: on one device, and in the
/// host's RAM for its ranks together. Call it before the model is loaded.
std::pair<std::int64_t, std::int64_t> held_between_steps(TrainConfig config, c10::Device device,
                                                         int world);

/// Throws if `plan_training` would throw for OASIS, but does not involve the other ranks. Call it
/// before slow preparations to fail early.
void require_training_room(const TrainConfig& config, c10::Device device, int world);

/// The same for a model other than OASIS, after that model is loaded.
void require_training_room(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, int world);

}  // namespace oasis::train
