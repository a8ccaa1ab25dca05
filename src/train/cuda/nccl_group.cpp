#include "train/distributed/nccl_group.h"

#include <c10/cuda/CUDAGuard.h>

#include <torch/csrc/distributed/c10d/ProcessGroupNCCL.hpp>

namespace oasis::train {

// The memory layout of `ProcessGroupNCCL::Options` depends on the version of NCCL's headers.
static_assert(NCCL_MAJOR == 2 && NCCL_MINOR == 28, "LibTorch 2.11 is compiled for NCCL 2.28");

c10::intrusive_ptr<c10d::Backend> try_nccl_group(const c10::intrusive_ptr<c10d::Store>& store,
                                                 int rank, int world, c10::Device device,
                                                 std::chrono::milliseconds timeout) {
  const c10::cuda::CUDAGuard guard(device);
  const auto options = c10d::ProcessGroupNCCL::Options::create();
  options->timeout = timeout;
  auto group = c10::make_intrusive<c10d::ProcessGroupNCCL>(store, rank, world, options);
  group->setBoundDeviceId(device);
  return group;
}

}  // namespace oasis::train
