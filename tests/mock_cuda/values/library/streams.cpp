// Implements streams as work queues. A "late" stream runs its work only when something waits for
// it.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <exception>
#include <map>
#include <mutex>
#include <utility>

#include "main_thread.h"
#include "report.h"
#include "state.h"
#include "values.h"

namespace values {
namespace {

struct Queue {
  bool late = false;
  bool has_convolved = false;  ///< a convolution was queued, so a model runs in this stream
  std::uint64_t queued = 0, done = 0;
  std::deque<std::pair<std::string, std::function<void()>>> work;
};

/// The position of a recorded event: after the first `count` items of `queue`.
struct Mark {
  Queue* queue = nullptr;
  std::uint64_t count = 0;
  int queries = 0;
};

struct Streams {
  std::recursive_mutex mutex;
  std::atomic<std::uint64_t> items = 0;  ///< queued so far, in all streams
  std::map<std::pair<cudaStream_t, int>, Queue> queues;
  std::map<cudaEvent_t, Mark> marks;
};

/// The event that this thread recorded last. A wait for it orders a producer before its consumer,
/// whereas a wait for an older event guards a buffer's reuse.
thread_local cudaEvent_t newest_event = nullptr;

thread_local std::int64_t waits = 0;

Streams& streams() { return mock::immortal<Streams>(); }
auto lock() { return std::unique_lock(streams().mutex); }

/// LibTorch creates all streams as non-blocking, so the default stream is one like the others.
Queue& queue_of(cudaStream_t stream) {
  static const std::string late = option("LATE", "all");
  const bool is_default = stream == nullptr || stream == cudaStreamLegacy;
  Queue& queue = streams().queues[is_default ? std::pair(cudaStream_t(), mock::current_device)
                                             : std::pair(stream, 0)];
  queue.late = late == "all" || late == (is_default ? "default" : "side");
  return queue;
}

void run_until(const Mark& mark) {
  static const bool trace = option("TRACE", "0") != "0";
  while (mark.queue != nullptr && mark.queue->done < mark.count) {
    const auto [name, work] = std::move(mark.queue->work.front());
    mark.queue->work.pop_front();
    if (trace)
      std::fprintf(stderr, "[values] %p %s\n", static_cast<void*>(mark.queue), name.c_str());
    try {
      work();
    } catch (const std::exception& error) {
      fatal(name + ": " + error.what());
    }
    ++mark.queue->done;
  }
}

/// Imitates a slow GPU: sleeps until the other threads have stopped queuing work.
void let_host_run_ahead(const Mark& mark) {
  if (mock::on_main_thread() || mark.queue == nullptr || (lock(), mark.queue->done >= mark.count))
    return;
  for (std::uint64_t seen = 0; std::exchange(seen, streams().items) != streams().items;)
    usleep(50'000);
}

}  // namespace

void enqueue(cudaStream_t stream, std::string name, std::function<void()> work) {
  if (planted("DROP", name)) return;
  const auto held = lock();
  Queue& queue = queue_of(stream);
  queue.has_convolved = queue.has_convolved || name.starts_with("aten::convolution");
  if (queue.has_convolved && name == kPeerCopy) mock::count("copies between GPUs behind a model");
  queue.work.emplace_back(std::move(name), std::move(work));
  ++queue.queued;
  ++streams().items;
  if (!queue.late) run_until({&queue, queue.queued});
}

void finish_stream(cudaStream_t stream) {
  const auto held = lock();
  Queue& queue = queue_of(stream);
  run_until({&queue, queue.queued});
}

void finish_all_streams() {
  const auto held = lock();
  for (auto& [key, queue] : streams().queues) run_until({&queue, queue.queued});
}

}  // namespace values

using namespace values;

extern "C" {

/// For tests: how often the calling thread has waited for a GPU.
std::int64_t mock_values_waits() { return waits; }

cudaError_t cudaDeviceSynchronize() {
  ++waits;
  finish_all_streams();
  return MOCKED(cudaDeviceSynchronize)();
}

cudaError_t cudaStreamSynchronize(cudaStream_t stream) {
  ++waits;
  if (!planted("DROP", "cudaStreamSynchronize")) finish_stream(stream);
  return MOCKED(cudaStreamSynchronize)(stream);
}

cudaError_t cudaStreamQuery(cudaStream_t stream) {
  finish_stream(stream);
  return cudaSuccess;
}

cudaError_t cudaStreamWaitEvent(cudaStream_t stream, cudaEvent_t event, unsigned) {
  const auto held = lock();
  enqueue(stream, event == newest_event ? "wait for the newest event" : "wait for an older event",
          [mark = streams().marks[event]] { run_until(mark); });
  return cudaSuccess;
}

// The mock's cudaEventRecordWithFlags calls this.
cudaError_t cudaEventRecord(cudaEvent_t event, cudaStream_t stream) {
  {
    const auto held = lock();
    Queue& queue = queue_of(stream);
    streams().marks[event] = {&queue, queue.queued};
    newest_event = event;
  }
  return MOCKED(cudaEventRecord)(event, stream);
}

cudaError_t cudaEventSynchronize(cudaEvent_t event) {
  ++waits;
  if (!planted("DROP", "cudaEventSynchronize")) {
    const Mark mark = (lock(), streams().marks[event]);
    let_host_run_ahead(mark);
    const auto held = lock();
    run_until(mark);
  }
  return MOCKED(cudaEventSynchronize)(event);
}

cudaError_t cudaEventQuery(cudaEvent_t event) {
  constexpr int patience = 200;  // queries after which the work is run, so that polling loops end
  const auto held = lock();
  Mark& mark = streams().marks[event];
  if (++mark.queries > patience) run_until(mark);
  return mark.queue == nullptr || mark.queue->done >= mark.count ? cudaSuccess : cudaErrorNotReady;
}

cudaError_t cudaEventElapsedTime(float* milliseconds, cudaEvent_t start, cudaEvent_t end) {
  if (cudaEventQuery(start) != cudaSuccess || cudaEventQuery(end) != cudaSuccess)
    return cudaErrorNotReady;
  return MOCKED(cudaEventElapsedTime)(milliseconds, start, end);
}

cudaError_t cudaEventDestroy(cudaEvent_t event) {
  {
    const auto held = lock();
    streams().marks.erase(event);
  }
  return MOCKED(cudaEventDestroy)(event);
}

}  // extern "C"
