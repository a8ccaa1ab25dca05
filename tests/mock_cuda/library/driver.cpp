// The driver API, through which LibTorch launches kernels that it compiles at run time (NVRTC is
// the real one: it needs no GPU), and NVML, which LibTorch queries for its out-of-memory message.
#include <cstring>

#include "library_status.h"
#include "settings.h"

using mock::output;

extern "C" {

MOCK_SUCCEEDS(cuInit)
int cuDriverGetVersion(int* version) { return output(version, mock::driver_cuda_version()); }
MOCK_SUCCEEDS(cuCtxSetCurrent)
MOCK_CREATES_HANDLE(cuCtxGetCurrent)
MOCK_CREATES_HANDLE(cuDevicePrimaryCtxRetain)
int cuDevicePrimaryCtxGetState(int, unsigned*, int* active) { return output(active, 1); }
int cuDeviceGet(int* device, int index) { return output(device, index); }
int cuDeviceGetAttribute(int* value) { return output(value, 0); }
int cuGetErrorString(int, const char** text) { return output(text, "not mocked"); }

int cuModuleLoadData(void** module) {
  mock::count("kernels compiled at run time");
  return mock::output_handle(module);
}

// The handle of a function is its name.
int cuModuleGetFunction(char** function, void*, const char* name) {
  return output(function, strdup(name));
}
int cuLaunchKernel(const char* function) { return mock::library_launch(function); }

MOCK_SUCCEEDS(nvmlInit_v2)
MOCK_SUCCEEDS(nvmlDeviceGetHandleByPciBusId_v2)
MOCK_SUCCEEDS(nvmlDeviceGetNvLinkRemoteDeviceType)
MOCK_SUCCEEDS(nvmlDeviceGetNvLinkRemotePciInfo_v2)
MOCK_SUCCEEDS(nvmlDeviceGetGpuFabricInfoV)
int nvmlDeviceGetComputeRunningProcesses(void*, unsigned* count) { return output(count, 0U); }

int nvmlSystemGetCudaDriverVersion_v2(int* version) {
  return output(version, mock::driver_cuda_version());
}

}  // extern "C"
