#pragma once

#include <chrono>
#include <string>
#include <torch/csrc/distributed/c10d/Store.hpp>

namespace oasis::train {

/// Waits until all `world` ranks have called this function. Returns a prefix for keys in `store`
/// that is the same on all ranks, and that no earlier launch of the job has used.
///
/// torchrun keeps its store when it restarts the workers, and its restart count differs between
/// machines. So rank 0 numbers the launch, and every other rank asks for that number under a unique
/// ticket. A key left by an earlier launch therefore cannot be mistaken for the answer.
///
/// If a rank has not joined within `timeout`, throws an `oasis::Error` that names that rank.
std::string rendezvous(c10d::Store& store, int rank, int world, std::chrono::milliseconds timeout);

}  // namespace oasis::train
