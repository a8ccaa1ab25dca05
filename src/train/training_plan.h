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

/// Which VRAM-saving techniques a run uses, and the memory that it then needs. The choice does not
/// affect the trained weights.
struct TrainingPlan {
  /// Which parts of the model use gradient checkpointing; never `automatic`.
  Recompute recompute = Recompute::off;
  /// Whether the optimizer state is kept in host RAM (`StatePlacement::offload`).
  bool offload = false;
  std::int64_t vram = 0;  ///< bytes per GPU, including the allocator's cache
  std::int64_t host = 0;  ///< peak bytes of RAM per machine, reached while saving a model
  /// The data loader's RAM in bytes, included in `host`: its working memory, plus its prefetched
  /// samples if `data.ahead` is `auto`. This is a rough estimate, so it never causes a run to be
  /// refused.
  std::int64_t loader = 0;

  /// The bytes that this plan takes from `budget.vram` and from `budget.host`. If the GPU shares
  /// the host's memory, both return `vram + host`, except that `of_vram` subtracts `loader`.
  std::int64_t of_vram(const TrainingRoom& budget) const {
    return vram + (budget.shared ? host - loader : 0);
  }
  std::int64_t of_host(const TrainingRoom& budget) const {
    return host + (budget.shared ? vram : 0);
  }

  /// Whether the plan fits in `budget`. With a discrete GPU, host RAM is checked only if the plan
  /// offloads the optimizer state, since other plans need much RAM only briefly and can swap.
  bool fits(const TrainingRoom& budget) const {
    return of_vram(budget) <= budget.vram &&
           (!offload || budget.host == 0 || host - loader <= budget.host);
  }
};

/// Returns the fastest memory plan for an OASIS model that `config` allows and that fits in
/// `budget`. If none fits, returns the plan that needs the least VRAM.
TrainingPlan fastest_plan(const model::ModelDescription& about, const TrainConfig& config,
                          const TrainingRoom& budget);

/// Returns the memory plan for a non-OASIS model that is already on the GPU. Its activation size is
/// unknown, so `train.offload: auto` moves the optimizer state to host RAM if it does not fit, or
/// would take more than half of a discrete GPU's remaining VRAM.
TrainingPlan fastest_plan(const AdamW::Parameters& trained, const TrainConfig& config,
                          const TrainingRoom& budget);

/// Returns `--set` options with which training an OASIS model would fit in `budget`, as text for an
/// error message. Returns an empty string if no settings help.
std::string settings_that_fit(const model::ModelDescription& about, const TrainConfig& config,
                              const TrainingRoom& budget);

/// Chooses gradient checkpointing and optimizer offloading for an OASIS model from the free memory,
/// and logs the plan. On the CPU, both default to off. All ranks must call this before loading the
/// model. Throws `oasis::Error` (out_of_memory) if no plan fits, unless the user has set both
/// `train.recompute` and `train.offload`.
TrainingPlan plan_training(const TrainConfig& config, c10::Device device, Comm& comm);

/// Chooses the memory plan for a model that is not an OASIS model, whose parameters are `trained`.
/// All ranks must call this after loading the model.
TrainingPlan plan_training(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, Comm& comm);

/// Estimates the RAM in which this machine's `ranks` train an OASIS model, without their data
/// loaders. All ranks must call this.
std::int64_t training_ram(TrainConfig config, c10::Device device, Comm& comm, int ranks);

/// Replaces `data.threads: auto` with a number of loader threads that fits this rank's CPUs and the
/// RAM that training leaves free. All ranks must call this before `plan_training`.
void plan_loader(TrainConfig& config, c10::Device device, Comm& comm);

/// Estimates the memory that training an OASIS model holds between steps. Returns the bytes on one
/// GPU, and the bytes of host RAM for all ranks of the machine. Call it before the model is loaded.
std::pair<std::int64_t, std::int64_t> held_between_steps(TrainConfig config, c10::Device device,
                                                         int world);

/// Throws `oasis::Error` (out_of_memory) if training an OASIS model would not fit on `device`.
/// Unlike `plan_training`, it does not communicate with other ranks. Call it before slow
/// preparations, to fail early.
void require_training_room(const TrainConfig& config, c10::Device device, int world);

/// Throws `oasis::Error` (out_of_memory) if the gradients and optimizer state of `trained` would
/// not fit on `device`. This overload is for models other than OASIS models, after they are loaded.
void require_training_room(const AdamW::Parameters& trained, const TrainConfig& config,
                           c10::Device device, int world);

/// Throws `oasis::Error` (out_of_memory), ending in `remedy`, unless `ram` bytes are available.
void require_ram(const TrainConfig& config, std::int64_t ram, const char* remedy);

}  // namespace oasis::train
