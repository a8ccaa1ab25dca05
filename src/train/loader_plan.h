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

/// Returns the bytes of RAM that queued samples take on one of `world` ranks. The loader prefetches
/// `blocks` degraded video segments, and cuts `data.repeats` samples from each. Samples that are
/// held over for later steps are included.
std::int64_t prefetch_bytes(const TrainConfig& config, std::int64_t blocks, int world);

/// Returns how many initial steps to leave out when measuring a run's speed: ten for warm-up, plus
/// the steps whose samples may have been prefetched.
std::int64_t untimed_steps(const TrainConfig& config, int world);

/// Throws `oasis::Error` (usage) unless `world` ranks can share the batch equally.
void require_divisible_batch(const TrainConfig& config, int world);

/// Estimates the working memory of one loader thread, in bytes.
std::int64_t loader_thread_bytes(const TrainConfig& config);

/// Replaces `auto` in `data.threads` and `data.ahead` with numbers, for a process that has `cpus`
/// CPUs and may use `ram` bytes for its data loader. The loader always gets at least one thread.
void size_loader(TrainConfig& config, std::int64_t cpus, std::int64_t ram, int world = 1);

/// Returns the number that `data.workers` stands for, in a process as for `size_loader`.
std::int64_t count_workers(TrainConfig config, std::int64_t cpus, std::int64_t ram);

/// How one rank shares its machine with other ranks.
struct MachineShare {
  /// The CPUs that this rank may use, divided by the number of ranks with the same CPU affinity.
  std::int64_t cpus = 1;
  int ranks = 1;  ///< the number of ranks on the machine
  int index = 0;  ///< how many of them have a lower rank than this one
};

/// Returns this rank's share of its machine. This is a collective operation: all ranks must call
/// it.
MachineShare share_of_machine(Comm& comm);

/// Detects that the data loader is too slow, so that training waits for samples.
class LoaderWatch {
 public:
  /// If `can_repeat` is true, the sample source supports `data.repeats`, and the warning may
  /// suggest raising it.
  explicit LoaderWatch(bool can_repeat = false) : can_repeat_(can_repeat) {}

  /// Records a step that took `seconds`, of which `waited` were spent waiting for samples. Returns
  /// a warning the first time that the total wait is too long, and otherwise an empty string. The
  /// first step is ignored, because it waits for the loader to start.
  std::string add(double seconds, double waited, const DataConfig& data);

 private:
  bool can_repeat_;
  std::int64_t steps_ = 0;
  double seconds_ = 0, waited_ = 0;
  bool warned_ = false;
};

}  // namespace oasis::train
