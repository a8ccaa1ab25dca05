#pragma once

#include <vector>

#include "bench/measure.h"
#include "model/stages.h"

namespace oasis::bench {

/// Runs `stages` once under the mock of CUDA (tests/mock_cuda), and counts what they give the GPU
/// to do. "counts" has a row for each stage, and "operators" those that move the most bytes.
///
/// FLOPs are those of the calls of cuDNN and cuBLAS, and of dense and window attention by their
/// shapes. An operator that launches a kernel moves each of its operands and results once; caches
/// are ignored. Call `require_mocked_gpu` first.
Json count_work(const std::vector<model::Stage>& stages);

/// Throws `oasis::Error` unless the device is a GPU of the mock.
void require_mocked_gpu(const Machine& machine);

}  // namespace oasis::bench
