#include "callbacks.h"

#include <ATen/core/dispatch/Dispatcher.h>
#include <c10/util/Exception.h>

namespace oasis::python {

torch::jit::Stack call_python(const std::string& name, torch::jit::Stack arguments) {
  const std::string qualified = "oasis_python::" + name;
  c10::Dispatcher::singleton().findSchemaOrThrow(qualified.c_str(), "").callBoxed(arguments);
  return arguments;
}

void rethrow_python_cause(const Error& error) try {
  std::rethrow_if_nested(error);
} catch (const Error& cause) {
  rethrow_python_cause(cause);
} catch (const c10::Error&) {
  return;  // LibTorch's own message is already part of `error`.
}

}  // namespace oasis::python
