#pragma once

#include <c10/core/Device.h>

// CUDA's current device belongs to a thread, and a new thread starts with GPU 0. These functions
// make "cuda" mean the same GPU in all threads that run a user's code.
namespace oasis {

/// Makes `device` the current GPU of this thread, and of those that call `use_selected_gpu` later.
/// With the CPU, no GPU is selected, and CUDA is not touched.
void select_gpu(c10::Device device);

/// Makes the selected GPU, if there is one, the current GPU of this thread.
void use_selected_gpu();

}  // namespace oasis
