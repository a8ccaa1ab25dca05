#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <torch/csrc/distributed/c10d/Store.hpp>

#include "train/distributed/comm.h"
#include "train/distributed/rank_watch.h"

namespace oasis::train {

/// The place of this process among those of a run.
struct Placement {
  int rank = 0;
  int world = 1;
  int local_rank = 0;  ///< on its machine: the index of its GPU
  std::string master = "127.0.0.1";
  int port = 0;              ///< of the store; 0 for a single process
  bool store_is_up = false;  ///< the launcher holds the store: every rank is a client
  std::string launcher = "none";
};

/// Looks a variable up; `std::getenv` for programs.
using Environment = std::function<std::optional<std::string>(const std::string&)>;
std::optional<std::string> process_environment(const std::string& name);

/// Reads the place from what a launcher sets: torchrun, Open MPI, srun, PMI (MPICH, Intel), in
/// this order; a single process if none has. SLURM and MPI need MASTER_ADDR and MASTER_PORT with
/// more than one process. Throws `oasis::Error` (usage) that names the variable that is missing or
/// makes no sense.
Placement find_placement(const Environment& environment);

/// This process among those of a run: they meet in a TCP store, and all end when one does. A group
/// of one has nothing of it.
class RankGroup {
 public:
  /// Meets the others. A rank that dies later ends this process within about `timeout_seconds`,
  /// with a line that names the rank. Throws `oasis::Error` if the store cannot be reached.
  /// Ends the process if the others are still missing five seconds after SIGTERM or SIGINT.
  RankGroup(const Placement& placement, double timeout_seconds);
  /// Leaves; rank 0 waits for the others.
  ~RankGroup();
  RankGroup(const RankGroup&) = delete;
  RankGroup& operator=(const RankGroup&) = delete;

  /// Runs the work of this rank. What it throws is told to the other ranks, which end too, and
  /// comes out with the rank's number in the message. Returns when all ranks have finished.
  int run(const std::function<int()>& work);

  /// Runs `work` on rank 0, then on the others: what rank 0 leaves in files need not be made again.
  void rank_0_first(const std::function<void()>& work);

  /// The collective operations: NCCL for CUDA devices, Gloo for the CPU. All ranks call it.
  /// Ends the process if a first all-reduce and all-gather take longer than `deadline`, counted
  /// from when all ranks have arrived.
  std::shared_ptr<Comm> collectives(c10::Device device,
                                    std::chrono::seconds deadline = std::chrono::minutes(5));

  /// The collective operations for data on the CPU, over Gloo. A rank can wait in them for hours,
  /// whereas LibTorch may abort a process that waits in NCCL.
  Comm host_collectives() const { return Comm(group_); }

 private:
  Placement placement_;
  c10::intrusive_ptr<c10d::Store> store_;
  c10::intrusive_ptr<c10d::Backend> group_;  ///< Gloo
  double timeout_seconds_ = 0;
  std::unique_ptr<RankWatch> watch_;
};

}  // namespace oasis::train
