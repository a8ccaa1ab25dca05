// The initialisation that runs once, when Python loads the library. The other files register the
// operators.
#include <torch/library.h>

#include "core/log_wording.h"
#include "core/work_step.h"
#include "wording.h"

namespace oasis::python {

TORCH_LIBRARY(oasis, library) {
  static_cast<void>(library);
  leave_work_when_interrupted();
  log::set_rewording(in_python_terms);
}

}  // namespace oasis::python
