#pragma once

#include <cstdint>
#include <string>

#include "train/distributed/comm.h"
#include "train/train_config.h"

// How many threads the data loader gets, and how much RAM they take.
namespace oasis::train {

/// The bytes of one prefetched sample.
inline std::int64_t sample_bytes(const DataConfig& data) {
  return 16 * data.frames * data.height * data.width;
}

/// The bytes of `blocks` prefetched blocks, and of the repeats that one of `world` ranks holds for
/// its later steps.
std::int64_t prefetch_bytes(const TrainConfig& config, std::int64_t blocks, int world);

/// The number of first steps that say nothing about a run's speed: ten, which may decode extra
/// frames, and then those that the prefetched samples serve.
std::int64_t untimed_steps(const TrainConfig& config, int world);

/// Throws `oasis::Error` (usage) unless `world` ranks can share the batch equally.
void require_divisible_batch(const TrainConfig& config, int world);

/// An estimate of the bytes with which one loader thread works.
std::int64_t loader_thread_bytes(const TrainConfig& config);

/// Resolves `data.threads: auto` for a process with `cpus`, whose loader may take `ram` bytes, and
/// then `data.ahead: auto`. There is always at least one thread.
void size_loader(TrainConfig& config, std::int64_t cpus, std::int64_t ram, int world = 1);

/// What one rank has of its machine.
struct MachineShare {
  std::int64_t cpus = 1;  ///< its usable CPUs, divided among the ranks that have the same ones
  int ranks = 1;          ///< the number of ranks on the machine
};

/// All ranks must call this.
MachineShare share_of_machine(Comm& comm);

/// Notices that training waits for its data loader.
class LoaderWatch {
 public:
  /// `can_repeat`: whether `data.repeats` could help.
  explicit LoaderWatch(bool can_repeat = false) : can_repeat_(can_repeat) {}

  /// Records a step that took `seconds`, of which it `waited` for samples. Returns a warning once,
  /// and otherwise an empty string. The first step waits for the loader to start, and is ignored.
  std::string add(double seconds, double waited, const DataConfig& data);

 private:
  bool can_repeat_;
  std::int64_t steps_ = 0;
  double seconds_ = 0, waited_ = 0;
  bool warned_ = false;
};

}  // namespace oasis::train
