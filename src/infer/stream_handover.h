#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Event.h>
#include <c10/core/Stream.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <deque>
#include <functional>
#include <memory>

namespace oasis::infer {

/// The calling thread's current stream on `device`.
inline c10::Stream current_stream(c10::Device device) {
  return c10::impl::VirtualGuardImpl(device.type()).getStream(device);
}

/// Passes buffers from one stream of a GPU to another, without a wait on the host.
///
/// LibTorch reuses freed memory in the order of the stream that allocated it. So a buffer is kept
/// until that stream has been made to wait for the buffer's reader, `kStagedFrames` calls later.
/// Unlike `record_stream`, this bounds the memory however far the host runs ahead of the GPU.
class StreamHandover {
 public:
  StreamHandover(c10::Stream producer, c10::Stream consumer)
      : producer_(producer), consumer_(consumer) {}
  ~StreamHandover();
  StreamHandover(const StreamHandover&) = delete;
  StreamHandover& operator=(const StreamHandover&) = delete;

  /// Calls `produce` with the producer's stream current, then `consume` with the consumer's, whose
  /// work waits for the buffer. Returns an event that follows that work.
  std::shared_ptr<const c10::Event> pass(const std::function<at::Tensor()>& produce,
                                         const std::function<void(const at::Tensor&)>& consume);

 private:
  struct Staged {
    at::Tensor buffer;
    std::shared_ptr<c10::Event> consumed;
  };

  void release_oldest();

  c10::Stream producer_, consumer_;
  std::deque<Staged> staged_;
};

}  // namespace oasis::infer
