#pragma once

#include <c10/core/impl/LocalDispatchKeySet.h>

#include "core/interrupt_scope.h"

namespace oasis::python {

/// One call from Python: it stops on Ctrl-C, and autocast does not change its precisions.
class CallScope {
 private:
  InterruptScope interrupt_;
  c10::impl::ExcludeDispatchKeyGuard no_autocast_{c10::autocast_dispatch_keyset};
};

}  // namespace oasis::python
