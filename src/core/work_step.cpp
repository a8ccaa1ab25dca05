#include "core/work_step.h"

#include <atomic>

#include "core/interrupt.h"
#include "core/interrupt_scope.h"
#include "core/uncounted_work.h"

namespace oasis {
namespace {

std::atomic<std::int64_t> steps_done{0};
std::atomic<bool> may_leave{false};
thread_local int uncounted_scopes = 0;

}  // namespace

UncountedWork::UncountedWork() { ++uncounted_scopes; }
UncountedWork::~UncountedWork() { --uncounted_scopes; }

void work_step() {
  if (uncounted_scopes == 0) steps_done.fetch_add(1, std::memory_order_relaxed);
  if (may_leave.load(std::memory_order_relaxed) && !GracefulStop::exists()) throw_if_interrupted();
}

std::int64_t work_steps() { return steps_done.load(std::memory_order_relaxed); }

void leave_work_when_interrupted() { may_leave = true; }

}  // namespace oasis
