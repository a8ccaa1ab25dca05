#include "model/stage_timer.h"

#include <c10/util/Exception.h>

#include "oasis/core/log.h"

namespace oasis::model {

StageTimer::StageTimer(StageClock& clock, c10::Device device)
    : clock_(clock), device_(device), start_(StageClock::Clock::now()) {
  if (!device.is_cpu()) start_event_ = mark();
}

StageTimer::~StageTimer() {
  try {
    start_event_ ? clock_.add(std::move(*start_event_), mark()) : clock_.add(start_);
  } catch (const c10::Error& error) {  // of the device, whose next operation fails as well
    log::debug("a stage was not timed: {}", error.what_without_backtrace());
  }
}

c10::Event StageTimer::mark() const {
  // BACKEND_DEFAULT creates an event with timing enabled.
  c10::Event event(device_.type(), c10::EventFlag::BACKEND_DEFAULT);
  event.record(c10::impl::VirtualGuardImpl(device_.type()).getStream(device_));
  return event;
}

}  // namespace oasis::model
