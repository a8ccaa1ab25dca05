// The initialisation that runs once, when Python loads the library. The other files register the
// operators.
#include <torch/library.h>

#include "core/work_step.h"

namespace oasis::python {

TORCH_LIBRARY(oasis, library) {
  static_cast<void>(library);
  leave_work_when_interrupted();
}

}  // namespace oasis::python
