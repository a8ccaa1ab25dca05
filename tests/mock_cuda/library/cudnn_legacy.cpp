// cuDNN outside its graph API. Tensor descriptors need no GPU and are left to the real library.
#include <dlfcn.h>

#include <array>
#include <cstddef>
#include <string>

#include "library_status.h"

namespace {

using DescriptorReader = int (*)(void* descriptor, int most_dimensions, int* type, int* dimensions,
                                 int* sizes, int* strides);

/// Python does not load cuDNN into the global scope, so its function is looked up in the library.
DescriptorReader descriptor_reader() {
  static void* const library = dlopen("libcudnn.so.9", RTLD_LAZY | RTLD_NOLOAD);
  return reinterpret_cast<DescriptorReader>(dlsym(library, "cudnnGetTensorNdDescriptor"));
}

/// cuDNN's sampler refuses a batch of 65,536 or more (github.com/pytorch/pytorch, issue 88380).
int launch_sampler(const std::string& name, void* input_descriptor) {
  constexpr int largest_batch = 65535, status_not_supported = 3000;
  int type = 0, dimensions = 0;
  std::array<int, 4> sizes{}, strides{};
  const int status =
      descriptor_reader()(input_descriptor, 4, &type, &dimensions, sizes.data(), strides.data());
  if (status != 0) return status;
  if (sizes[0] <= largest_batch) return mock::library_launch(name);
  mock::report_violation(name + ": a batch of " + std::to_string(sizes[0]) + " is not supported");
  return status_not_supported;
}

}  // namespace

extern "C" {

MOCK_CREATES_HANDLE(cudnnCreate)
MOCK_SUCCEEDS(cudnnSetStream)
int cudnnGetStream(void*, void** stream) { return mock::output(stream, nullptr); }
MOCK_LAUNCHES(cudnnBatchNormalizationForwardInference)
MOCK_LAUNCHES(cudnnBatchNormalizationForwardTrainingEx)
MOCK_LAUNCHES(cudnnBatchNormalizationBackwardEx)
int cudnnSpatialTfSamplerForward(void*, void*, void*, void* input_descriptor) {
  return launch_sampler("cudnnSpatialTfSamplerForward", input_descriptor);
}
int cudnnSpatialTfSamplerBackward(void*, void*, void*, void* input_descriptor) {
  return launch_sampler("cudnnSpatialTfSamplerBackward", input_descriptor);
}

// Defines a size query that answers 0 bytes. `...` are the descriptor parameters between the first
// three (handle, mode, operations) and the result.
#define MOCK_NEEDS_NO_MEMORY(name, ...) \
  int name(void*, int, int, __VA_ARGS__, std::size_t* bytes) { return mock::output(bytes, 0U); }
MOCK_NEEDS_NO_MEMORY(cudnnGetBatchNormalizationTrainingExReserveSpaceSize, void*, void*)
MOCK_NEEDS_NO_MEMORY(cudnnGetBatchNormalizationForwardTrainingExWorkspaceSize, void*, void*, void*,
                     void*, void*)
MOCK_NEEDS_NO_MEMORY(cudnnGetBatchNormalizationBackwardExWorkspaceSize, void*, void*, void*, void*,
                     void*, void*, void*)

}  // extern "C"
