// What happens once, when Python loads the library. The other files add their operators.
#include <torch/library.h>

#include "core/work_step.h"

namespace oasis::python {

TORCH_LIBRARY(oasis, library) {
  static_cast<void>(library);
  leave_work_when_interrupted();
}

}  // namespace oasis::python
