#pragma once

#include <chrono>
#include <string>
#include <torch/csrc/distributed/c10d/Store.hpp>

namespace oasis::train {

/// Waits until all `world` ranks have called this function, and returns a new prefix for keys in
/// `store`, the same on all ranks. The prefix is needed because torchrun keeps its store, with the
/// old keys, when it restarts the workers. torchrun's restart count cannot serve as the prefix,
/// since it differs between machines.
///
/// If a rank has not joined within `timeout`, throws an `oasis::Error` that names that rank.
std::string rendezvous(c10d::Store& store, int rank, int world, std::chrono::milliseconds timeout);

}  // namespace oasis::train
