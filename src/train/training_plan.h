#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <string>

#include "train/adamw.h"
#include "train/train_config.h"

namespace oasis::model {
struct ModelDescription;
}

namespace oasis::train {

/// The memory that a run can have, in bytes.
struct TrainingRoom {
  std::int64_t vram = 0;  ///< of each GPU, without the 5% that stay free
  std::int64_t host = 0;  ///< of the machine; 0: unknown
  int world = 1;          ///< ranks of the run
  int local_ranks = 1;    ///< those of them that share the machine

  /// For a GPU of `total` bytes, of which `free` are unused.
  static std::int64_t usable_vram(std::int64_t free, std::int64_t total) {
    return free - total / 20;
  }
};

/// How a run saves VRAM. Every plan computes the same weights.
struct TrainingPlan {
  Recompute recompute = Recompute::off;  ///< never `automatic`
  bool offload = false;                  ///< `StatePlacement::offload`
  std::int64_t vram = 0;                 ///< per GPU, with the allocator's cache
  std::int64_t host = 0;                 ///< per machine, while a model is saved

  /// Host RAM rules out offloading only: the other plans need it briefly, and can swap.
  bool fits(const TrainingRoom& budget) const {
    return vram <= budget.vram && (!offload || budget.host == 0 || host <= budget.host);
  }
};

/// The fastest plan for OASIS that `config` allows and that fits; if none does, the smallest.
TrainingPlan fastest_plan(const model::ModelDescription& about, const TrainConfig& config,
                          const TrainingRoom& budget);

/// The same for any other model, which is already on the GPU. Its activations are unknown, so the
/// optimizer state is offloaded if it would take more than half of the VRAM that is left for them.
TrainingPlan fastest_plan(const AdamW::Parameters& trained, const TrainConfig& config,
                          const TrainingRoom& budget);

/// `--set` options with which an OASIS run fits, as alternatives; empty if there are none.
std::string settings_that_fit(const model::ModelDescription& about, const TrainConfig& config,
                              const TrainingRoom& budget);

/// `fastest_plan` for the memory that is free now, before `config.start` is loaded; rank 0 logs it.
/// On the CPU `automatic` means off. `oasis::Error` (out_of_memory) if it does not fit, unless the
/// configuration fixes the whole plan. A call of all ranks.
TrainingPlan plan_training(const TrainConfig& config, c10::Device device, Comm& comm);

/// The same for any other model, after it is loaded.
TrainingPlan plan_training(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, Comm& comm);

/// Throws what `plan_training` would for OASIS, without the other ranks: for use before slow
/// preparations.
void require_training_room(const TrainConfig& config, c10::Device device, int world);

}  // namespace oasis::train
