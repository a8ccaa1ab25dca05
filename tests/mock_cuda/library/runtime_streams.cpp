// The CUDA runtime: streams and events. All work is complete as soon as it is queued.
#include <chrono>
#include <set>
#include <thread>
#include <utility>

#include "main_thread.h"
#include "runtime_status.h"
#include "settings.h"
#include "state.h"

using mock::answer;

struct CUstream_st {
  int device;
};

struct CUevent_st {
  int device;
  bool timed;
  std::chrono::steady_clock::time_point recorded;
};

namespace {

cudaError_t synchronised() {
  mock::count_synchronisation();
  return cudaSuccess;
}

/// The default streams are small constants, not objects.
int device_of(cudaStream_t stream) {
  const bool is_default =
      stream == nullptr || stream == cudaStreamLegacy || stream == cudaStreamPerThread;
  return is_default ? mock::current_device : stream->device;
}

/// Mocked work takes no time, so one GPU's thread could empty a queue that all GPUs share. This
/// blocks the thread until `MOCK_CUDA_BUSY_GPUS` GPUs have work, or returns false after a minute.
bool wait_for_other_gpus(int device) {
  static const auto wanted = static_cast<std::size_t>(mock::setting("MOCK_CUDA_BUSY_GPUS", 1));
  if (wanted <= 1 || mock::on_main_thread()) return true;
  struct BusyGpus : std::set<int> {};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  for (; std::chrono::steady_clock::now() < deadline;
       std::this_thread::sleep_for(std::chrono::milliseconds(1))) {
    const auto lock = mock::lock();
    auto& busy = mock::immortal<BusyGpus>();
    busy.insert(device);
    if (busy.size() >= wanted) return true;
  }
  return false;
}

}  // namespace

extern "C" {

cudaError_t cudaDeviceSynchronize() { return synchronised(); }
cudaError_t cudaStreamSynchronize(cudaStream_t stream) {
  return wait_for_other_gpus(device_of(stream)) ? synchronised() : cudaErrorLaunchTimeout;
}
cudaError_t cudaStreamQuery(cudaStream_t) { return cudaSuccess; }
cudaError_t cudaStreamWaitEvent(cudaStream_t, cudaEvent_t, unsigned) { return cudaSuccess; }
cudaError_t cudaStreamDestroy(cudaStream_t) { return cudaSuccess; }
cudaError_t cudaThreadExchangeStreamCaptureMode(cudaStreamCaptureMode*) { return cudaSuccess; }

cudaError_t cudaDeviceGetStreamPriorityRange(int* least, int* greatest) {
  answer(least, 0);
  return answer(greatest, -5);
}

cudaError_t cudaStreamCreateWithPriority(cudaStream_t* stream, unsigned, int) {
  return answer(stream, new CUstream_st{mock::current_device});
}

cudaError_t cudaStreamIsCapturing(cudaStream_t, cudaStreamCaptureStatus* status) {
  return answer(status, cudaStreamCaptureStatusNone);
}

cudaError_t cudaStreamGetCaptureInfo(cudaStream_t, cudaStreamCaptureStatus* status,
                                     unsigned long long*, cudaGraph_t*, const cudaGraphNode_t**,
                                     const cudaGraphEdgeData**, std::size_t*) {
  return answer(status, cudaStreamCaptureStatusNone);
}

cudaError_t cudaEventCreateWithFlags(cudaEvent_t* event, unsigned flags) {
  const bool timed = (flags & cudaEventDisableTiming) == 0;
  return answer(event, new CUevent_st{mock::current_device, timed, {}});
}

cudaError_t cudaEventCreate(cudaEvent_t* event) { return cudaEventCreateWithFlags(event, 0); }

cudaError_t cudaEventDestroy(cudaEvent_t event) {
  delete event;
  return cudaSuccess;
}

cudaError_t cudaEventQuery(cudaEvent_t) { return cudaSuccess; }

cudaError_t cudaEventSynchronize(cudaEvent_t) {
  // Apart from the main thread only oasis-infer's writer waits for events, once before each frame.
  const double now = mock::thread_seconds();
  thread_local double previous = now;
  if (!mock::on_main_thread()) {
    mock::count("CPU ms, writer thread", 1e3 * (now - std::exchange(previous, now)));
  }
  return synchronised();
}

cudaError_t cudaEventRecord(cudaEvent_t event, cudaStream_t stream) {
  if (event->device != device_of(stream)) {
    return mock::reject(cudaErrorInvalidResourceHandle, "an event in a stream of another device");
  }
  return answer(&event->recorded, std::chrono::steady_clock::now());
}

cudaError_t cudaEventRecordWithFlags(cudaEvent_t event, cudaStream_t stream, unsigned) {
  return cudaEventRecord(event, stream);
}

cudaError_t cudaEventElapsedTime(float* milliseconds, cudaEvent_t start, cudaEvent_t end) {
  if (!start->timed || !end->timed || start->device != end->device) {
    return mock::reject(cudaErrorInvalidResourceHandle,
                        "elapsed time between untimed events, or events of two devices");
  }
  const std::chrono::duration<float, std::milli> elapsed = end->recorded - start->recorded;
  return answer(milliseconds, elapsed.count());
}

}  // extern "C"
