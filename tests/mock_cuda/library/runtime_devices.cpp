// The CUDA runtime: errors, devices and their properties. cudaGetErrorString and
// cudaRuntimeGetVersion need no GPU and are left to the real library.
#include <dlfcn.h>

#include <cstdio>
#include <utility>

#include "runtime_status.h"
#include "settings.h"
#include "state.h"

using mock::answer;

namespace {

cudaError_t not_supported() { return cudaErrorNotSupported; }

}  // namespace

extern "C" {

cudaError_t cudaGetLastError() { return std::exchange(mock::last_error, cudaSuccess); }
cudaError_t cudaPeekAtLastError() { return mock::last_error; }

cudaError_t cudaDriverGetVersion(int* version) {
  return answer(version, mock::driver_cuda_version());
}

cudaError_t cudaGetDeviceCount(int* count) {
  const bool driver_suffices = mock::driver_cuda_version() / 1000 >= CUDART_VERSION / 1000;
  if (!driver_suffices) return mock::fail(cudaErrorInsufficientDriver);
  return mock::gpu_count() > 0 ? answer(count, mock::gpu_count()) : mock::fail(cudaErrorNoDevice);
}

cudaError_t cudaGetDevice(int* device) { return answer(device, mock::current_device); }

cudaError_t cudaSetDevice(int device) {
  if (device < 0 || device >= mock::gpu_count()) {
    return mock::reject(cudaErrorInvalidDevice, "no such device");
  }
  return answer(&mock::current_device, device);
}

cudaError_t cudaDeviceCanAccessPeer(int* can, int /*device*/, int /*peer*/) {
  return answer(can, 0);
}

cudaError_t cudaDeviceGetPCIBusId(char* id, int size, int device) {
  std::snprintf(id, static_cast<std::size_t>(size), "0000:%02x:00.0",
                static_cast<unsigned>(device) + 1);
  return cudaSuccess;
}

cudaError_t cudaGetDeviceProperties(cudaDeviceProp* properties, int device) {
  const mock::Gpu& gpu = mock::gpu();
  cudaDeviceProp& p = *properties = {};
  std::snprintf(p.name, sizeof p.name, "Mock %s", gpu.name);
  std::snprintf(p.uuid.bytes, sizeof p.uuid.bytes, "%c%.14s", '0' + device, gpu.key);
  p.major = gpu.major();
  p.minor = gpu.minor();
  p.totalGlobalMem = gpu.vram_bytes();
  p.integrated = gpu.shares_ram() ? 1 : 0;
  p.multiProcessorCount = gpu.multiprocessors;
  p.maxThreadsPerMultiProcessor = gpu.threads_per_multiprocessor;
  p.maxBlocksPerMultiProcessor = 16;
  p.sharedMemPerBlock = mock::kDefaultSharedBytes;
  p.sharedMemPerBlockOptin = gpu.shared_bytes();
  p.reservedSharedMemPerBlock = gpu.major() >= 8 ? 1024 : 0;
  p.sharedMemPerMultiprocessor = p.sharedMemPerBlockOptin + p.reservedSharedMemPerBlock;
  p.regsPerBlock = p.regsPerMultiprocessor = 65536;
  p.totalConstMem = 65536;
  p.warpSize = 32;
  p.maxThreadsPerBlock = p.maxThreadsDim[0] = p.maxThreadsDim[1] = 1024;
  p.maxThreadsDim[2] = 64;
  p.maxGridSize[0] = 0x7fffffff;
  p.maxGridSize[1] = p.maxGridSize[2] = 65535;
  p.l2CacheSize = 4 << 20;
  p.unifiedAddressing = p.canMapHostMemory = p.concurrentKernels = 1;
  p.pciBusID = device + 1;
  return cudaSuccess;
}

cudaError_t cudaDeviceGetAttribute(int* value, cudaDeviceAttr attribute, int device) {
  cudaDeviceProp p;
  cudaGetDeviceProperties(&p, device);
  switch (attribute) {
    case cudaDevAttrComputeCapabilityMajor:
      return answer(value, p.major);
    case cudaDevAttrComputeCapabilityMinor:
      return answer(value, p.minor);
    case cudaDevAttrMultiProcessorCount:
      return answer(value, p.multiProcessorCount);
    case cudaDevAttrMaxThreadsPerBlock:
      return answer(value, p.maxThreadsPerBlock);
    case cudaDevAttrMaxThreadsPerMultiProcessor:
      return answer(value, p.maxThreadsPerMultiProcessor);
    case cudaDevAttrMaxGridDimX:
      return answer(value, p.maxGridSize[0]);
    case cudaDevAttrMaxGridDimY:
      return answer(value, p.maxGridSize[1]);
    case cudaDevAttrWarpSize:
      return answer(value, p.warpSize);
    case cudaDevAttrMaxSharedMemoryPerBlock:
      return answer(value, p.sharedMemPerBlock);
    case cudaDevAttrMaxSharedMemoryPerBlockOptin:
      return answer(value, p.sharedMemPerBlockOptin);
    case cudaDevAttrMaxSharedMemoryPerMultiprocessor:
      return answer(value, p.sharedMemPerMultiprocessor);
    default:
      mock::report_problem("NOT MOCKED: device attribute " + std::to_string(attribute));
      return answer(value, 0);
  }
}

cudaError_t cudaGetDriverEntryPointByVersion(const char* name, void** function,
                                             unsigned /*version*/, unsigned long long /*flags*/,
                                             cudaDriverEntryPointQueryResult* result) {
  *function = dlsym(RTLD_DEFAULT, name);
  // LibTorch requires many entry points that it never calls, so missing ones get a stub.
  if (*function == nullptr) *function = reinterpret_cast<void*>(&not_supported);
  return answer(result, cudaDriverEntryPointSuccess);
}

}  // extern "C"
