#pragma once

#include <ATen/core/grad_mode.h>
#include <c10/core/InferenceMode.h>
#include <c10/core/impl/LocalDispatchKeySet.h>

#include <string>

#include "cli/train/train_command.h"
#include "core/interrupt_scope.h"
#include "oasis/train/trainer.h"

namespace oasis::python {

/// Presents the Python losses, dataset and `on_step` of the current run (_training.py) as the
/// trainer's `Extensions`. While it exists, the calling thread has gradients, and neither autocast
/// nor inference mode. Only one may exist at a time.
class PythonRun {
 public:
  /// `script` is the source of the program that Python runs, or empty in a notebook.
  PythonRun(bool has_losses, bool has_dataset, bool has_on_step, std::string script);
  PythonRun(const PythonRun&) = delete;
  PythonRun& operator=(const PythonRun&) = delete;
  ~PythonRun();

  const train::Extensions& extensions() const { return extensions_; }
  const cli::TrainScript& script() const { return script_; }

 private:
  train::ExtensionNeeds create_losses(const train::CustomSettings& settings);
  train::LossTerms move_losses(c10::Device device);

  GracefulStop graceful_stop_;
  c10::InferenceMode ordinary_tensors_{false};
  at::AutoGradMode gradients_{true};
  c10::impl::ExcludeDispatchKeyGuard no_autocast_{c10::autocast_dispatch_keyset};
  train::Extensions extensions_;
  cli::TrainScript script_;
  train::LossTerms terms_;
};

}  // namespace oasis::python
