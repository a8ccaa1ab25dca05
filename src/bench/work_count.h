#pragma once

#include <vector>

#include "bench/measure.h"
#include "model/stages.h"

namespace oasis::bench {

/// Runs `stages` once under the CUDA mock (tests/mock_cuda), and counts their GPU work. In the
/// result, "counts" has a row for each stage, and "operators" lists the operators that move the
/// most bytes.
///
/// FLOPs are counted for cuDNN and cuBLAS calls, and derived from shapes for dense and window
/// attention. An operator that launches a kernel is assumed to move each operand and result once;
/// caches are ignored. Call `require_mocked_gpu` first.
Json count_work(const std::vector<model::Stage>& stages);

/// Throws `oasis::Error` unless the device is a mocked GPU.
void require_mocked_gpu(const Machine& machine);

}  // namespace oasis::bench
