#include "infer/stream_handover.h"

#include <c10/core/DeviceGuard.h>
#include <c10/core/StreamGuard.h>
#include <c10/util/Exception.h>

#include "infer/frame_queues.h"
#include "oasis/core/log.h"

namespace oasis::infer {

StreamHandover::~StreamHandover() {
  try {
    const c10::DeviceGuard on_device(producer_.device());
    while (!staged_.empty()) release_oldest();
  } catch (const c10::Error& error) {  // of the device, whose next operation fails as well
    log::debug("frame buffers were released early: {}", error.what_without_backtrace());
  }
}

void StreamHandover::release_oldest() {
  staged_.front().consumed->block(producer_);
  staged_.pop_front();
}

std::shared_ptr<const c10::Event> StreamHandover::pass(
    const std::function<at::Tensor()>& produce,
    const std::function<void(const at::Tensor&)>& consume) {
  const c10::DeviceGuard on_device(producer_.device());
  if (staged_.size() == kStagedFrames) release_oldest();
  const auto consumed = std::make_shared<c10::Event>(consumer_.device_type());
  {
    const c10::StreamGuard on_producer(producer_);
    staged_.push_back({produce(), consumed});
  }
  c10::Event produced(producer_.device_type());
  produced.record(producer_);
  produced.block(consumer_);
  const c10::StreamGuard on_consumer(consumer_);
  consume(staged_.back().buffer);
  consumed->record(consumer_);
  return consumed;
}

}  // namespace oasis::infer
