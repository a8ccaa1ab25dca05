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

/// An estimate of the bytes with which one loader thread works.
std::int64_t loader_thread_bytes(const TrainConfig& config);

/// Resolves `data.threads: auto` for a process with `cpus`, whose loader may take `ram` bytes, and
/// then `data.ahead: auto`. There is always at least one thread.
void size_loader(TrainConfig& config, std::int64_t cpus, std::int64_t ram);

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
  /// Records a step that took `seconds`, of which it `waited` for samples. Returns a warning once,
  /// and otherwise an empty string. The first step waits for the loader to start, and is ignored.
  std::string add(double seconds, double waited, const DataConfig& data);

 private:
  std::int64_t steps_ = 0;
  double seconds_ = 0, waited_ = 0;
  bool warned_ = false;
};

}  // namespace oasis::train
