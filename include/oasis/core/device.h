#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <string>
#include <vector>

namespace oasis {

/// "cpu", "cuda" or "cuda:1"; empty: the first GPU, or the CPU where there is none. Throws
/// `oasis::Error` (usage) for anything else, and (failed) for a CUDA device that this machine or
/// build does not have.
c10::Device parse_device(const std::string& name);

/// The same for work that is shared out, on a machine with `gpus` GPUs: "cuda" means all of them.
std::vector<c10::Device> parse_devices(const std::string& name, int gpus);

/// Whether this processor has instructions that multiply bf16 (AMX or AVX512-BF16): about twice as
/// fast as fp32.
bool processor_multiplies_bf16();

/// Whether this processor multiplies bf16 matrices in units of their own (AMX), and the system lets
/// this process use them.
bool has_matrix_units();

/// Returns "fp32", "bf16" or "fp16".
std::string precision_name(c10::ScalarType type);

/// Threads for tensor work; 0 keeps the default (all cores).
void set_threads(int threads);

}  // namespace oasis
