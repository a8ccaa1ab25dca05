#pragma once

#include <chrono>
#include <string>
#include <torch/csrc/distributed/c10d/Store.hpp>

namespace oasis::train {

/// Waits until all `world` ranks have called it, and returns a key prefix that they all get and no
/// earlier attempt has used.
///
/// torchrun keeps its store across restarts, and its restart count differs between machines. So
/// rank 0 numbers the attempt, and every other rank asks for that number with a unique ticket. A
/// key left by an earlier attempt therefore cannot be mistaken for the answer.
///
/// Throws `oasis::Error` that names a rank that has not joined within `timeout`.
std::string rendezvous(c10d::Store& store, int rank, int world, std::chrono::milliseconds timeout);

}  // namespace oasis::train
