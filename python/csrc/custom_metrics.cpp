// Metrics that are written in Python (_custom_metrics.py).
#include <ATen/core/ivalue.h>
#include <torch/library.h>

#include <string>

#include "arguments.h"
#include "callbacks.h"
#include "eval/registered_metric.h"

namespace oasis::python {
namespace {

void register_python_metric(const std::string& name, bool higher_is_better, bool needs_reference,
                            bool pairs) {
  const auto factory = [name](c10::Device device) -> eval::MetricFunction {
    call_python("build_metric", {name, device});
    return [name](const at::Tensor& output, const at::Tensor& reference) {
      // An undefined tensor arrives as None.
      return call_python("compute_metric", {name, output, reference})[0].toTensor();
    };
  };
  eval::unregister_metric(name);
  read_argument("name", [&] {
    eval::register_metric(name, factory, {higher_is_better, needs_reference, pairs});
  });
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def(
      "register_metric(str name, bool higher_is_better, bool needs_reference, bool pairs) -> ()",
      &register_python_metric);
}

}  // namespace oasis::python
