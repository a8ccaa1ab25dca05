#pragma once

#include <c10/core/Device.h>

#include <chrono>
#include <torch/csrc/distributed/c10d/Backend.hpp>
#include <torch/csrc/distributed/c10d/Store.hpp>

namespace oasis::train {

/// Creates an NCCL process group, or returns null in a build without CUDA. Both cuda/ and no_cuda/
/// define this function.
c10::intrusive_ptr<c10d::Backend> try_nccl_group(const c10::intrusive_ptr<c10d::Store>& store,
                                                 int rank, int world, c10::Device device,
                                                 std::chrono::milliseconds timeout);

}  // namespace oasis::train
