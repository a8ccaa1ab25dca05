#include "train/distributed/nccl_group.h"

#include <c10/cuda/CUDAGuard.h>

#if __has_include(<torch/csrc/distributed/c10d/ProcessGroupNCCL.hpp>)
#include <torch/csrc/distributed/c10d/ProcessGroupNCCL.hpp>
using c10d::ProcessGroupNCCL;
#else  // torch 2.16 has only the successor of that class
#include <torch/csrc/distributed/c10d/nccl2/ProcessGroupNCCL.hpp>
using c10d::nccl2::ProcessGroupNCCL;
#endif

namespace oasis::train {

// The memory layout of `ProcessGroupNCCL::Options` depends on the version of NCCL's headers.
static_assert(100 * NCCL_MAJOR + NCCL_MINOR == OASIS_NCCL_VERSION,
              "nccl.h is not that of the NCCL that LibTorch was compiled for");

c10::intrusive_ptr<c10d::Backend> try_nccl_group(const c10::intrusive_ptr<c10d::Store>& store,
                                                 int rank, int world, c10::Device device,
                                                 std::chrono::milliseconds timeout) {
  const c10::cuda::CUDAGuard guard(device);
  const auto options = ProcessGroupNCCL::Options::create();
  options->timeout = timeout;
  auto group = c10::make_intrusive<ProcessGroupNCCL>(store, rank, world, options);
  group->setBoundDeviceId(device);
  return group;
}

}  // namespace oasis::train
