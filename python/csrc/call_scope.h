#pragma once

#include <c10/core/impl/LocalDispatchKeySet.h>

#include "core/interrupt_scope.h"

namespace oasis::python {

/// Guards one call from Python: Ctrl-C interrupts the call, and autocast is disabled during it.
class CallScope {
 private:
  InterruptScope interrupt_;
  c10::impl::ExcludeDispatchKeyGuard no_autocast_{c10::autocast_dispatch_keyset};
};

}  // namespace oasis::python
